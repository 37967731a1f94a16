package coterie.benchmarks.quorums;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.quorums.InProcessClient.Freshness;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.ring.await.Await;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
@Tag("tools")
class InProcessClientTest {
    private static final QuorumSize TWO_OF_THREE = new QuorumSize(3, 2);
    private static final QuorumSize THREE_OF_THREE = new QuorumSize(3, 3);
    private static final int WRITES = 12;

    @Test
    void writesLeaveNoSiblingsAndAReadThatMissesOneIsStale() throws Exception {
        try (InProcessCluster cluster =
                InProcessCluster.start(3, List.of(TWO_OF_THREE, THREE_OF_THREE), 1)) {
            InProcessClient client = new InProcessClient(cluster, 0, 1);
            for (int i = 0; i < WRITES; i++) {
                assertThat(client.write(TWO_OF_THREE)).isTrue();
            }
            assertThat(siblingCount(cluster, TWO_OF_THREE)).isOne();
            QuorumSetting majority = new QuorumSetting(3, 2, 2);
            assertThat(client.readBack(majority)).isEqualTo(Freshness.FRESH);

            // Use another key's newer context to simulate a write
            // that the replicas have not received.
            for (int i = 0; i < 2 * WRITES; i++) {
                assertThat(client.write(THREE_OF_THREE)).isTrue();
            }
            cluster.keyspace()
                    .setContext(
                            TWO_OF_THREE, 0, read(cluster, THREE_OF_THREE).siblings().context());
            assertThat(client.readBack(majority)).isEqualTo(Freshness.STALE);
        }
    }

    private static int siblingCount(InProcessCluster cluster, QuorumSize quorumSize)
            throws Exception {
        return read(cluster, quorumSize).siblings().values().size();
    }

    private static ReadOutcome.Read read(InProcessCluster cluster, QuorumSize quorumSize)
            throws Exception {
        CompletableFuture<ReadOutcome> read = new CompletableFuture<>();
        cluster.entryNodes()
                .getFirst()
                .store()
                .get(
                        new GetRequest(
                                cluster.keyspace().key(quorumSize, 0),
                                null,
                                quorumSize.n(),
                                new ReplicaCount.Exactly(2),
                                Quorum.Kind.SLOPPY,
                                Await.LIMIT.toNanos()),
                        read::complete);
        return (ReadOutcome.Read) read.get();
    }
}
