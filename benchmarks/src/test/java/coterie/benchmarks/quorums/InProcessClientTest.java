package coterie.benchmarks.quorums;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.quorums.InProcessClient.Freshness;
import coterie.replication.api.GetRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class InProcessClientTest {
    private static final QuorumSize TWO = new QuorumSize(3, 2);
    private static final QuorumSize ALL = new QuorumSize(3, 3);
    private static final int WRITES = 12;

    @Test
    void writesThatFailLeaveNoSiblingsToOtherNeeds() throws Exception {
        ClusterSetup shape = new ClusterSetup(3, LatencyProfile.NONE, NodeCondition.DEAD, false);
        try (InProcessCluster cluster =
                InProcessCluster.start(shape, List.of(TWO, ALL), 1, LinkObserver.UNHEEDED)) {
            InProcessClient client = new InProcessClient(cluster, 0, 1);
            for (int i = 0; i < WRITES; i++) {
                assertThat(client.write(ALL, Quorum.Kind.SLOPPY)).isFalse();
                assertThat(client.write(TWO, Quorum.Kind.SLOPPY)).isTrue();
            }
            assertThat(versions(cluster, ALL)).isGreaterThan(1);
            assertThat(versions(cluster, TWO)).isOne();

            QuorumSetting majority = new QuorumSetting(3, 2, 2);
            assertThat(client.readBack(majority)).isEqualTo(Freshness.FRESH);
            assertThat(client.readBack(new QuorumSetting(3, 3, 2))).isEqualTo(Freshness.FAILED);

            // Another key's later version stands for a write that the replicas have not received.
            assertThat(client.write(ALL, Quorum.Kind.SLOPPY)).isFalse();
            cluster.keyspace().context(TWO, 0, read(cluster, ALL).siblings().context());
            assertThat(client.readBack(majority)).isEqualTo(Freshness.STALE);
        }
    }

    private static int versions(InProcessCluster cluster, QuorumSize need) throws Exception {
        return read(cluster, need).siblings().values().size();
    }

    private static ReadOutcome.Read read(InProcessCluster cluster, QuorumSize need)
            throws Exception {
        CompletableFuture<ReadOutcome> read = new CompletableFuture<>();
        cluster.entries()
                .getFirst()
                .store()
                .get(
                        new GetRequest(
                                cluster.keyspace().key(need, 0),
                                null,
                                need.n(),
                                new ReplicaCount.Exactly(2),
                                Quorum.Kind.SLOPPY,
                                2_000_000_000L),
                        read::complete);
        return (ReadOutcome.Read) read.get();
    }
}
