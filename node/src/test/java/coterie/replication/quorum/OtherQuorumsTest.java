package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PartialRead;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.TestRings;
import coterie.features.scan.PrefixDelete;
import coterie.node.Node;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.PendingRepairChange;
import coterie.storage.map.MapUpdate;
import coterie.storage.row.PendingRepair;
import coterie.storage.scan.KeyRange;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Requests for a key on three nodes, in a bucket with other quorums than the default, or with
 * changing ones.
 */
class OtherQuorumsTest {

    private static final Key KEY = Key.of("b", new byte[] {'k'});
    private static final Content OLD = new Content("a/b", new byte[] {1});
    private static final long TIMEOUT_NANOS = 2_000_000_000L;

    private ScriptedCluster cluster = new ScriptedCluster(3, 4);

    /** In the order of the key's preference list. */
    private final List<String> nodes =
            TestRings.primaries(cluster.membership().ring(), KEY, 3).stream()
                    .map(NodeId::value)
                    .toList();

    enum Write {
        DELETE,
        OVERWRITE,
        TOUCH,
        MAP_REMOVAL
    }

    OtherQuorumsTest() {
        cluster.advanceMillis(10_000);
        cluster.setMessageFilter((_, message) -> !(message instanceof RepairRequest));
    }

    private void configure(int n, int r, int w, Quorum.Kind kind, boolean isChange) {
        cluster.applyMetadata(
                new Command.SetBucket(
                        "b",
                        new BucketProperties(
                                n,
                                new ReplicaCount.Exactly(r),
                                new ReplicaCount.Exactly(w),
                                kind,
                                BucketProperties.Conflict.SIBLINGS),
                        !isChange));
        cluster.advanceMillis(1);
    }

    private void storeOn(int node, int n) {
        cluster.store(nodes.get(node), KEY, ShardFixture.siblingsWithCounter(1, OLD), n);
    }

    private <T> T send(int node, BiConsumer<KeyValueStore, Consumer<T>> request) {
        List<T> outcomes = new ArrayList<>();
        request.accept(cluster.node(nodes.get(node)).ordinaryKeys(), outcomes::add);
        for (int millis = 0; outcomes.isEmpty() && millis < 3_000; millis++) {
            cluster.advanceMillis(1);
        }
        return outcomes.getFirst();
    }

    private WriteOutcome write(int node, Write write, @Nullable ReplicaCount r) {
        KeyWrite action =
                switch (write) {
                    case DELETE -> KeyWrite.Store.DELETE;
                    case OVERWRITE -> new KeyWrite.Store(new Content("a/b", new byte[] {2}));
                    case TOUCH -> new KeyWrite.Touch(Value.MAX_EXPIRY_MILLIS);
                    case MAP_REMOVAL ->
                            new KeyWrite.UpdateMap(
                                    new MapUpdate(List.of(), List.of(), List.of("field"), 1_000));
                };
        PutRequest put =
                new PutRequest(
                        KEY,
                        action,
                        null,
                        null,
                        new WriteOptions(null, null, null, r, write == Write.OVERWRITE, null),
                        TIMEOUT_NANOS,
                        null);
        return send(node, (store, listener) -> store.put(put, listener));
    }

    private ReadOutcome get(int node) {
        return send(
                node,
                (store, listener) ->
                        store.get(
                                new GetRequest(KEY, null, null, null, null, TIMEOUT_NANOS),
                                listener));
    }

    private static @Nullable PartialRead partialRead(WriteOutcome outcome) {
        assertThat(outcome).isInstanceOf(WriteOutcome.Written.class);
        return ((WriteOutcome.Written) outcome).partialRead();
    }

    private int readsSentBy(int node) {
        return cluster.sentBy(nodes.get(node), ReplicaRead.class).size();
    }

    @ParameterizedTest
    @EnumSource
    void onlyAWriteWithoutItsOwnRReadsBeyondR(Write write) {
        configure(3, 1, 2, Quorum.Kind.SLOPPY, false);
        var _ = get(0);
        var _ = write(0, write, ReplicaCount.Symbolic.ONE);
        assertThat(readsSentBy(0)).isZero();

        var _ = write(0, write, null);
        assertThat(readsSentBy(0)).isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource
    void writeSucceedsAsPartialIfTheOverlapIsOutOfReach(Write write) {
        configure(2, 1, 1, Quorum.Kind.STRICT, false);
        if (write != Write.MAP_REMOVAL) {
            storeOn(0, 2);
        }
        assertThat(partialRead(write(2, write, null))).isNull();

        cluster.setMessageFilter((to, message) ->
                !(message instanceof ReplicaRead && to.value().equals(nodes.get(1))));
        assertThat(partialRead(write(0, write, null))).isEqualTo(PartialRead.SOME_PRIMARIES);

        cluster.crash(nodes.get(1));
        assertThat(partialRead(write(2, write, null))).isEqualTo(PartialRead.SOME_PRIMARIES);
    }

    /** The first primary has missed a write for which a fallback gave the third acknowledgement. */
    @ParameterizedTest
    @EnumSource(names = {"DELETE", "OVERWRITE"})
    void sloppyWriteReadsAMajorityEvenIfWIsAll(Write write) {
        configure(3, 1, 3, Quorum.Kind.SLOPPY, false);
        storeOn(1, 3);
        storeOn(2, 3);

        assertThat(partialRead(write(0, write, null))).isNull();

        assertThat(cluster.readLocal(nodes.get(1), KEY).siblings().values())
                .noneMatch(sibling -> sibling.value().equals(OLD));
    }

    @ParameterizedTest
    @CsvSource({"1, true", "2, false"})
    void prefixDeleteIsPartialOnlyWithoutTheEarlierOverlap(int earlierN, boolean isPartial) {
        cluster = new ScriptedCluster(3, 4);
        cluster.applyMetadata(new Command.SetStrongCopies(3));
        cluster.advanceMillis(10_000);
        configure(earlierN, earlierN, earlierN, Quorum.Kind.SLOPPY, false);
        storeOn(1, 3);
        configure(3, 2, 2, Quorum.Kind.SLOPPY, true);
        cluster.crash(nodes.getFirst());
        Node node = cluster.node(nodes.get(1));
        assertThat(node.metadata().bucket("b").earlierN().values()).containsExactly(earlierN);
        PrefixDelete delete =
                new PrefixDelete.Ordinary(
                        node.ordinaryKeys(),
                        node,
                        () -> 0,
                        new ListRequest("b", new byte[0], null, 9, TIMEOUT_NANOS),
                        null);

        ListOutcome.Listed page =
                (ListOutcome.Listed)
                        this.<ListOutcome>send(1, (_, listener) -> delete.list(listener));
        PrefixDelete.Outcome outcome =
                send(
                        1,
                        (_, listener) ->
                                delete.delete(KEY, page.coverage(), TIMEOUT_NANOS, listener));

        assertThat(outcome)
                .isEqualTo(
                        new PrefixDelete.Done(
                                true,
                                new Coverage(List.of(new NodeId(nodes.getFirst())), isPartial)));
    }

    @Test
    void withoutAMajorityOnlyTheListingOfADeleteIsPartial() {
        configure(3, 1, 3, Quorum.Kind.SLOPPY, false);
        cluster.crash(nodes.get(1));
        cluster.crash(nodes.get(2));
        ListRequest list = new ListRequest("b", new byte[0], null, 9, TIMEOUT_NANOS);

        assertThat(List.of(list, list.overlapping(), list.forDelete()))
                .map(request ->
                        this.<ListOutcome>send(
                                0, (store, listener) -> store.list(request, listener)))
                .map(outcome -> ((ListOutcome.Listed) outcome).isPartial())
                .containsExactly(false, false, true);
    }

    /** An export lists its keys and then reads them, so both must agree on what is complete. */
    @ParameterizedTest
    @CsvSource({
        "2, 1, 2, 2, true",
        "3, 1, 3, 3, true",
        "2, 1, 1, 2, false",
        "2, 2, 2, 2, false",
        "3, 1, 2, 3, false",
        "2, 1, 2, 3, false"
    })
    void readOfOnePrimaryLacksOnlyTheMajorityIfAnExportsListingIsComplete(
            int n, int r, int w, int earlierN, boolean isComplete) {
        configure(earlierN, r, w, Quorum.Kind.SLOPPY, false);
        configure(n, r, w, Quorum.Kind.SLOPPY, earlierN != n);
        nodes.subList(1, n).forEach(cluster::crash);
        if (earlierN > n) {
            cluster.crash(nodes.get(2));
        }
        GetRequest get = new GetRequest(KEY, null, null, null, null, TIMEOUT_NANOS).overlapping();
        ListRequest list = new ListRequest("b", new byte[0], null, 9, TIMEOUT_NANOS).overlapping();

        ReadOutcome read = send(0, (store, listener) -> store.get(get, listener));
        ListOutcome listed = send(0, (store, listener) -> store.list(list, listener));

        assertThat((ReadOutcome.Read) read)
                .returns(true, ReadOutcome.Read::isPartial)
                .returns(isComplete, ReadOutcome.Read::lacksOnlyMajority);
        assertThat(listed instanceof ListOutcome.Listed page && !page.isPartial())
                .isEqualTo(isComplete);
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 0, 3, 3, 2", "3, 1, 2, 1, 1, 0", "3, 1, 2, 3, 3, 0"})
    void requestsFindWhatOnlyAnEarlierQuorumStores(
            int oldN, int oldW, int holder, int newN, int newW, int entry) {
        configure(oldN, 1, oldW, Quorum.Kind.SLOPPY, false);
        storeOn(holder, oldN);
        configure(newN, 1, newW, Quorum.Kind.SLOPPY, true);
        ListRequest list = new ListRequest("b", new byte[0], null, 9, TIMEOUT_NANOS);

        ListOutcome listed = send(entry, (store, listener) -> store.list(list, listener));
        assertThat(((ListOutcome.Listed) listed).keys()).hasSize(1);
        assertThat(((ReadOutcome.Read) get(entry)).siblings().isAbsent()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void writeIsPartialWhetherOrNotItsReadHasMetItsOwnR(int r) {
        configure(2, r, 1, Quorum.Kind.SLOPPY, false);
        cluster.crash(nodes.get(1));

        for (int entry : List.of(0, 2)) {
            assertThat(partialRead(write(entry, Write.DELETE, null)))
                    .isEqualTo(PartialRead.SOME_PRIMARIES);
        }
    }

    @Test
    void withoutTheEarlierReplicaSloppyRequestsArePartialAndStrictOnesFail() {
        configure(1, 1, 1, Quorum.Kind.SLOPPY, false);
        cluster.crash(nodes.getFirst());
        configure(3, 2, 2, Quorum.Kind.SLOPPY, true);
        ListRequest list = new ListRequest("b", new byte[0], null, 9, TIMEOUT_NANOS).overlapping();
        ListOutcome listed = send(1, (store, listener) -> store.list(list, listener));
        assertThat(((ListOutcome.Listed) listed).isPartial()).isTrue();
        assertThat(((ReadOutcome.Read) get(1)).isPartial()).isTrue();
        assertThat(partialRead(write(1, Write.DELETE, null))).isNotNull();

        configure(3, 2, 2, Quorum.Kind.STRICT, true);
        assertThat(get(1)).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(write(1, Write.DELETE, null)).isInstanceOf(Failure.QuorumNotMet.class);
    }

    @ParameterizedTest
    @EnumSource(names = {"SLOPPY", "STRICT"})
    void writeIsOnTheEarlierQuorumWhenItIsAcknowledged(Quorum.Kind kind) {
        configure(1, 1, 1, kind, true);
        assertThat(partialRead(write(0, Write.OVERWRITE, null))).isNull();

        cluster.setMessageFilter((_, _) -> false);
        assertThat(nodes.subList(1, 3)).anyMatch(node -> cluster.hasRecord(new NodeId(node), KEY));
    }

    @Test
    void replicasOfALargerEarlierNStillServeAsFallbacks() {
        configure(2, 2, 2, Quorum.Kind.SLOPPY, true);
        cluster.crash(nodes.get(1));

        assertThat(write(0, Write.OVERWRITE, null)).isInstanceOf(WriteOutcome.Written.class);
        assertThat(((ReadOutcome.Read) get(0)).siblings().isAbsent()).isFalse();
    }

    @Test
    void loweringWGetsThroughAnOutageWhileNChanges() {
        configure(3, 1, 3, Quorum.Kind.STRICT, false);
        cluster.crash(nodes.get(2));
        configure(2, 2, 1, Quorum.Kind.STRICT, true);

        assertThat(partialRead(write(0, Write.OVERWRITE, null))).isNull();
    }

    @Test
    void strictReadThatMayBeStaleStillNeedsAnEarlierReplica() {
        configure(1, 1, 1, Quorum.Kind.STRICT, false);
        cluster.crash(nodes.getFirst());
        configure(3, 1, 2, Quorum.Kind.STRICT, true);

        assertThat(get(1)).isInstanceOf(Failure.QuorumNotMet.class);
    }

    @Test
    void rangeReadIsPartialIfItDiscardsThePageOfTheEarlierReplica() {
        configure(1, 1, 1, Quorum.Kind.SLOPPY, false);
        storeOn(0, 1);
        configure(3, 1, 2, Quorum.Kind.SLOPPY, true);
        PartitionId partition = cluster.membership().ring().partitioner().of(KEY);
        RangeRequest range =
                new RangeRequest(
                        new KeyRange("b", partition, new byte[0], null, null, false),
                        9,
                        999,
                        null,
                        null,
                        null,
                        TIMEOUT_NANOS);
        cluster.engine(nodes.getFirst())
                .updatePendingRepairs(
                        new PendingRepairChange.MarkPending(
                                PendingRepair.withUnknownPeer(partition)),
                        () -> {});
        cluster.advanceMillis(20);

        RangeOutcome page = send(1, (store, listener) -> store.range(range, listener));
        assertThat(((RangeOutcome.Page) page).coverage().isPartial()).isTrue();
    }
}
