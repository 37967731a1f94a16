package coterie.replication.quorum;

import static coterie.node.testkit.ScriptedCluster.id;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.TestRings;
import coterie.node.StartupReads;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.ring.Key;
import coterie.storage.scan.KeyRange;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Requests through n1 of three nodes fail rather than deliver less than W + R > N promises. */
class DefaultQuorumTest {
    private static final Key KEY = Key.of("b", new byte[] {'k'});
    private static final Content VALUE = new Content("a/b", new byte[] {1});
    private static final long TIMEOUT_NANOS = 2_000_000_000L;

    private final ScriptedCluster cluster = new ScriptedCluster(3, 4);

    @BeforeEach
    void awaitVerification() {
        cluster.advanceMillis(10_000);
    }

    private Object send(BiConsumer<KeyValueStore, Consumer<Object>> request) {
        List<Object> outcomes = new ArrayList<>();
        request.accept(cluster.node("n1").ordinaryKeys(), outcomes::add);
        cluster.advanceMillis(2_100);
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    private Object write(Value value, @Nullable ReplicaCount w, Quorum.@Nullable Kind kind) {
        PutRequest put = new PutRequest(KEY, value, null, null, w, kind, TIMEOUT_NANOS);
        return send((store, listener) -> store.put(put.withOverwrite(true), listener::accept));
    }

    private Object read() {
        GetRequest get = new GetRequest(KEY, null, null, null, null, TIMEOUT_NANOS);
        return send((store, listener) -> store.get(get, listener::accept));
    }

    private Object list() {
        ListRequest list = new ListRequest("b", new byte[0], null, 9, TIMEOUT_NANOS);
        return send((store, listener) -> store.list(list, listener::accept));
    }

    private Object range() {
        KeyRange keys =
                new KeyRange(
                        "b",
                        cluster.targetRing().partitioner().of(KEY),
                        new byte[0],
                        null,
                        null,
                        false);
        RangeRequest range = new RangeRequest(keys, 9, 999, null, TIMEOUT_NANOS);
        return send((store, listener) -> store.range(range, listener::accept));
    }

    /** n2 and n3 have acknowledged the value. Then n2 has lost its disk, and n3 is down. */
    private void leaveTheValueOnlyOnADeadNode() {
        List.of("n2", "n3")
                .forEach(node ->
                        cluster.store(node, KEY, ShardFixture.siblingsWithCounter(1, VALUE), 3));
        cluster.crash("n3");
        cluster.crash("n2");
        cluster.wipe("n2");
        cluster.start("n2");
        cluster.advanceMillis(10_000);
    }

    private static void assertFailsForN3(Object outcome) {
        assertThat(outcome)
                .isInstanceOfSatisfying(
                        Failure.QuorumNotMet.class,
                        failure -> {
                            assertThat(failure.outcome()).isEqualTo(Failure.Outcome.NOTHING_DONE);
                            assertThat(failure.received()).isLessThan(failure.required());
                            assertThat(failure.replicas())
                                    .anyMatch(report ->
                                            report.replica().node().equals(id("n3"))
                                                    && report.state()
                                                            == Failure.ReplicaState.UNREACHABLE);
                        });
    }

    @Test
    void requestThatCannotFindTheValueFailsAndStoresNothing() {
        leaveTheValueOnlyOnADeadNode();

        assertFailsForN3(write(Tombstone.TOMBSTONE, null, null));
        assertFailsForN3(write(VALUE, null, null));
        assertFailsForN3(list());
        assertFailsForN3(range());
        assertThat(cluster.hasRecord(id("n1"), KEY)).isFalse();
        assertThat(cluster.hasRecord(id("n2"), KEY)).isFalse();
    }

    @Test
    void deleteThatHasChosenLessIsPartial() {
        leaveTheValueOnlyOnADeadNode();

        assertThat(
                        List.of(
                                write(Tombstone.TOMBSTONE, ReplicaCount.Symbolic.ONE, null),
                                write(Tombstone.TOMBSTONE, null, Quorum.Kind.SLOPPY)))
                .allMatch(outcome ->
                        outcome instanceof WriteOutcome.Written written && written.isPartial());
    }

    @Test
    void keyThatIsCorruptOnEveryReplicaCanBeDeleted() {
        assertThat(write(VALUE, ReplicaCount.Symbolic.ALL, null))
                .isInstanceOf(WriteOutcome.Written.class);
        List.of("n1", "n2", "n3").forEach(node -> cluster.corrupt(node, KEY));

        assertThat(write(Tombstone.TOMBSTONE, null, null))
                .isInstanceOfSatisfying(
                        WriteOutcome.Written.class,
                        written -> assertThat(written.isPartial()).isFalse());
    }

    @Test
    void readFailsWhileAWriteOfALowerEarlierWMayBeOnlyOnADeadNode() {
        BucketProperties defaults = BucketProperties.DEFAULT;
        cluster.applyMetadata(
                new Command.SetBucket(
                        "b",
                        new BucketProperties(
                                3,
                                defaults.r(),
                                ReplicaCount.Symbolic.ONE,
                                defaults.kind(),
                                defaults.conflict())));
        cluster.crash("n3");
        cluster.advanceMillis(100);
        assertThat(read()).isInstanceOf(ReadOutcome.Read.class);

        cluster.applyMetadata(new Command.SetBucket("b", defaults));
        cluster.advanceMillis(100);

        assertFailsForN3(read());
        assertFailsForN3(list());
        assertFailsForN3(range());
    }

    @Test
    void primaryThatMissesAWriteGetsAHint() {
        cluster.crash("n3");

        assertThat(write(VALUE, null, null)).isInstanceOf(WriteOutcome.Written.class);
        cluster.start("n3");
        cluster.advanceMillis(3_000);

        assertThat(cluster.hasRecord(id("n3"), KEY)).isTrue();
    }

    @Test
    void startingNodeIsReadyOnlyOnceDefaultReadsSucceed() {
        leaveTheValueOnlyOnADeadNode();
        StartupReads reads = cluster.node("n2").newStartupReads();

        reads.start();
        cluster.advanceMillis(10_000);
        assertThat(reads.obstacle()).contains("4 of 4 partitions", "[n2, n3]");

        cluster.start("n3");
        cluster.advanceMillis(10_000);
        assertThat(reads.obstacle()).isNull();
    }

    @Test
    void twoDeadMembersOfALargeClusterKeepNoOtherFromBeingReady() {
        ScriptedCluster large = new ScriptedCluster(9, 64);
        large.advanceMillis(20_000);
        List<String> dead =
                TestRings.primaries(large.targetRing(), KEY, 3).stream()
                        .map(node -> node.value())
                        .toList();
        dead.subList(0, 2).forEach(large::crash);
        StartupReads reads = large.node(dead.getLast()).newStartupReads();

        reads.start();
        large.advanceMillis(2_000);

        assertThat(reads.obstacle()).isNull();
    }
}
