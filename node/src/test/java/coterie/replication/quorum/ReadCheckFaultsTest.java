package coterie.replication.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.metadata.Command;
import coterie.cluster.status.ReadCheckCount;
import coterie.cluster.status.ReadCheckReport;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Nine nodes check every read. They are named by their positions in the key's preference list. */
class ReadCheckFaultsTest {

    private static final Key KEY = Key.of("carts", "ann".getBytes(UTF_8));
    private static final long TIMEOUT_NANOS = 20_000_000_000L;

    private final ScriptedCluster cluster = new ScriptedCluster(9, 16);
    private final List<String> nodes =
            TestRings.primaries(cluster.targetRing(), KEY, 9).stream().map(NodeId::value).toList();

    @BeforeEach
    void restartWithChecks() {
        cluster.awaitStart();
        cluster.checkAllReads();
        for (String node : nodes) {
            cluster.stop(node);
            cluster.start(node);
        }
        cluster.awaitStart();
    }

    private <T> T await(Consumer<Consumer<T>> call) {
        List<T> results = new ArrayList<>();
        call.accept(results::add);
        while (results.isEmpty()) {
            cluster.advanceMillis(1);
        }
        return results.getFirst();
    }

    private void write(
            int node, @Nullable Integer n, @Nullable ReplicaCount w, Quorum.@Nullable Kind kind) {
        PutRequest put =
                new PutRequest(
                        KEY, new Content("a/b", new byte[1]), null, n, w, kind, TIMEOUT_NANOS);
        WriteOutcome outcome =
                await(done -> cluster.node(nodes.get(node)).ordinaryKeys().put(put, done));
        assertThat(outcome).isInstanceOf(WriteOutcome.Written.class);
    }

    /** Returns whether the first primary finds a value. */
    private boolean read(Quorum.@Nullable Kind kind) {
        GetRequest get = new GetRequest(KEY, null, null, null, kind, TIMEOUT_NANOS);
        ReadOutcome outcome =
                await(done -> cluster.node(nodes.getFirst()).ordinaryKeys().get(get, done));
        cluster.advanceMillis(600);
        return !((ReadOutcome.Read) outcome).siblings().isAbsent();
    }

    private List<ReadCheckReport> reports() {
        return nodes.stream()
                .<ReadCheckReport>map(node -> await(cluster.node(node).repair()::reportReadChecks))
                .toList();
    }

    private ReadCheckCount count() {
        return ReadCheckReport.combine(reports()).getFirst();
    }

    private void setKind(Quorum.Kind kind) {
        ReplicaCount majority = ReplicaCount.Symbolic.QUORUM;
        cluster.applyMetadata(
                new Command.SetBucket(
                        "carts",
                        new BucketProperties(
                                3, majority, majority, kind, BucketProperties.Conflict.SIBLINGS)));
        cluster.advanceMillis(1_000);
    }

    @Test
    void aHealthyClusterAsksThePrimariesAndAsManyFallbacks() {
        write(0, null, null, null);
        cluster.clearSentMessages();

        assertThat(read(null)).isTrue();

        assertThat(cluster.sentBy(nodes.getFirst(), ReplicaRead.class))
                .filteredOn(ReplicaRead::withHints)
                .as("the two other primaries and three fallbacks")
                .hasSize(5);
        assertThat(count().stale() + count().unknown()).isZero();
        assertThat(reports()).allMatch(report -> report.weakened().isEmpty());
    }

    @Test
    void aWriteOnTheLastFallbacksIsUnknownWhileTheyAreCutOffAndThenMissed() {
        setKind(Quorum.Kind.SLOPPY);
        List<String> side = nodes.subList(7, 9);
        side.forEach(cluster::isolate);
        assertThat(read(null)).isFalse();
        assertThat(count().unknown()).isOne();

        side.forEach(cluster::reconnect);
        cluster.advanceMillis(1_000);
        nodes.subList(0, 7).forEach(cluster::isolate);
        cluster.advanceMillis(10);
        write(8, null, null, null);
        // The hints stay where they are.
        cluster.setMessageFilter((_, message) ->
                !(message instanceof PeerRequest<?>
                        && side.contains(cluster.senderOf(message).value())));
        nodes.subList(0, 7).forEach(cluster::reconnect);
        cluster.advanceMillis(1_000);

        assertThat(read(null)).isFalse();
        assertThat(count().stale()).isOne();
    }

    @Test
    void aSilentPrimaryLeavesAStrictReadUnknownOnlyInASloppyBucket() {
        setKind(Quorum.Kind.SLOPPY);
        cluster.setMessageFilter((to, _) -> !to.value().equals(nodes.get(2)));
        var _ = read(Quorum.Kind.STRICT);
        assertThat(count().doubts().silentPrimary()).isOne();

        setKind(Quorum.Kind.STRICT);
        var _ = read(null);

        // The counts have restarted with the new kind of quorum.
        assertThat(List.of(count().checked(), count().unknown())).containsExactly(1L, 0L);
    }

    @Test
    void aLowerWThroughAnotherNodeMakesAReadUnknownThatOneReplicaIsAheadOf() {
        setKind(Quorum.Kind.STRICT);
        cluster.setMessageFilter((to, message) -> !(message instanceof WriteRequest.Replicate));
        write(2, null, ReplicaCount.Symbolic.ONE, null);

        assertThat(read(null)).isFalse();

        assertThat(count().doubts().weakerWrite()).isOne();
        assertThat(count().upperBound()).isOne();
    }

    @Test
    void onlyWritesThatNeedFewerOfTheBucketsPrimariesAreWeakened() {
        setKind(Quorum.Kind.STRICT);
        write(0, null, ReplicaCount.Symbolic.ALL, null);
        write(0, 5, new ReplicaCount.Exactly(4), Quorum.Kind.STRICT);
        write(1, 5, ReplicaCount.Symbolic.QUORUM, null);
        write(2, null, null, Quorum.Kind.SLOPPY);
        write(3, 1, null, null);

        assertThat(reports().subList(0, 4))
                .map(report -> report.weakened().size())
                .containsExactly(0, 1, 1, 1);
    }
}
