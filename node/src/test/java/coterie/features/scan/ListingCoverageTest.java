package coterie.features.scan;

import static coterie.node.testkit.ScriptedCluster.id;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.Failure;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.bucket.ReplicaCount.Symbolic;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.property.Property;
import coterie.storage.PendingRepairChange;
import coterie.storage.scan.KeyRange;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what listings and range reads cover on five nodes, and what they say about the rest. */
class ListingCoverageTest {

    private static final Key KEY = ShardFixture.key(0);
    private static final Siblings VALUE = ShardFixture.siblingsWithCounter(1);
    private static final Siblings DELETED =
            VALUE.write(
                    VALUE.context(),
                    ShardFixture.siblingsWithCounter(2, Tombstone.TOMBSTONE).values().getFirst());

    private ScriptedCluster cluster = newCluster();
    private final List<String> replicas = replicasOf(KEY);
    private String coordinator = replicas.get(2);
    private Quorum.@Nullable Kind kind;
    private long timeoutNanos = 5_000_000_000L;

    /** The simulated duration of the last request. */
    private int waitedMillis;

    private static ScriptedCluster newCluster() {
        ScriptedCluster cluster = new ScriptedCluster(5, 8);
        for (int i = 1; i <= 5; i++) {
            cluster.engine("n" + i)
                    .updatePendingRepairs(
                            new PendingRepairChange.AcknowledgeLostWrites(List.of()), () -> {});
        }
        cluster.applyMetadata(new Command.SetStrongCopies(3));
        cluster.advanceMillis(20);
        return cluster;
    }

    private List<String> replicasOf(Key key) {
        return TestRings.primaries(cluster.membership().ring(), key, 5).stream()
                .map(NodeId::value)
                .toList();
    }

    private void store(Key key, Siblings siblings, int n, int... positions) {
        for (int position : positions) {
            cluster.store(replicasOf(key).get(position), key, siblings, n);
        }
    }

    private <T> T await(Consumer<Consumer<T>> request) {
        List<T> outcomes = new ArrayList<>();
        request.accept(outcomes::add);
        for (waitedMillis = 0; outcomes.isEmpty() && waitedMillis < 6_000; waitedMillis++) {
            cluster.advanceMillis(1);
        }
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    private ListOutcome list(
            @Nullable Integer n, @Nullable ReplicaCount r, byte @Nullable [] after, int limit) {
        ListRequest request =
                new ListRequest("b", new byte[0], after, limit, n, r, kind, timeoutNanos);
        return await(listener -> cluster.node(coordinator).ordinaryKeys().list(request, listener));
    }

    private ListOutcome.Listed list(@Nullable Integer n, @Nullable ReplicaCount r) {
        return (ListOutcome.Listed) list(n, r, null, 1);
    }

    private RangeOutcome.Page range(@Nullable Integer n) {
        PartitionId partition = cluster.membership().ring().partitioner().of(KEY);
        KeyRange keys = new KeyRange("b", partition, new byte[0], null, null, false);
        RangeRequest request = new RangeRequest(keys, 9, 999, n, null, null, timeoutNanos);
        RangeOutcome outcome =
                await(listener ->
                        cluster.node(coordinator).ordinaryKeys().range(request, listener));
        return (RangeOutcome.Page) outcome;
    }

    private Coverage withoutFirst(boolean isPartial) {
        return new Coverage(List.of(id(replicas.getFirst())), isPartial);
    }

    @Test
    void listingHasExactlyTheLiveKeysAfterMajorityWritesWithAnyN() {
        Property.forAll(
                25,
                RandomGenerator::nextLong,
                seed -> checkRandomListing(new SplittableRandom(seed)));
    }

    private void checkRandomListing(RandomGenerator random) {
        cluster = newCluster();
        List<Key> live = new ArrayList<>();
        for (int i = 10; i < 30; i++) {
            Key key = ShardFixture.key(i);
            int n = random.nextInt(1, 6);
            storeOnMajority(key, VALUE, n, random);
            if (random.nextBoolean()) {
                storeOnMajority(key, DELETED, n, random);
            } else {
                live.add(key);
            }
        }
        int limit = random.nextInt(1, 12);
        List<Key> listed = new ArrayList<>();
        byte[] after = null;
        do {
            coordinator = "n" + random.nextInt(1, 6);
            ListOutcome.Listed page = (ListOutcome.Listed) list(null, null, after, limit);
            assertThat(page.coverage()).isEqualTo(Coverage.COMPLETE);
            assertThat(page.keys()).hasSize(Math.min(limit, live.size() - listed.size()));
            page.keys().forEach(key -> listed.add(Key.of("b", key)));
            after = page.next();
            assertThat(after == null).isEqualTo(listed.size() == live.size());
        } while (after != null);
        assertThat(listed).isEqualTo(live);
    }

    private void storeOnMajority(Key key, Siblings siblings, int n, RandomGenerator random) {
        List<String> nodes = new ArrayList<>(replicasOf(key).subList(0, n));
        Collections.shuffle(nodes, random);
        nodes.subList(0, n / 2 + 1).forEach(node -> cluster.store(node, key, siblings, n));
    }

    @Test
    void pageIsFilledAfterMoreMissedDeletesThanOneCheckTakes() {
        for (int i = 0; i < 3 * ListOperation.MAX_LOOKAHEAD_KEYS; i++) {
            store(ShardFixture.key(1_000 + i), VALUE, 3, 0);
            store(ShardFixture.key(1_000 + i), DELETED, 3, 1);
        }
        store(ShardFixture.key(9), VALUE, 3, 0);

        assertThat(list(null, null).keys()).containsExactly(ShardFixture.key(9).bytes());
    }

    @Test
    void valueThatIsConcurrentWithADeleteIsListed() {
        store(KEY, DELETED, 3, 0, 1);
        store(KEY, ShardFixture.siblingsWithCounter(3), 3, 2);

        assertThat(list(null, null).keys()).hasSize(1);
    }

    @Test
    void cheapListingAsksOneReplicaOfEachPartitionUnlessItNamesAnotherN() {
        store(KEY, VALUE, 1, 0);

        assertThat(list(null, Symbolic.ONE).keys()).isEmpty();
        assertThat(cluster.sentBy(coordinator, ListPartitions.class))
                .flatExtracting(ListPartitions::starts)
                .hasSize(8);
        assertThat(list(1, Symbolic.ONE).keys()).hasSize(1);
        assertThat(cluster.hasRecord(id(coordinator), KEY)).as("copied by the listing").isFalse();
    }

    @Test
    void higherNReachesTheOtherReplicas() {
        store(KEY, VALUE, 5, 3, 4);
        assertThat(list(5, null).keys()).hasSize(1);

        store(KEY, VALUE, 5, 1);
        assertThat(range(5).entries()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4})
    void rangeReadFindsAKeyWithOneReplica(int position) {
        store(KEY, VALUE, 1, 0);
        coordinator = replicas.get(position);
        // Replies make the other primaries rank before the first.
        for (String other : replicas.subList(1, 3)) {
            cluster.node(coordinator)
                    .ordinaryKeys()
                    .readReplica(KEY, id(other), timeoutNanos, _ -> {});
        }
        cluster.advanceMillis(20);

        RangeOutcome.Page page = range(null);

        assertThat(page.entries()).hasSize(1);
        assertThat(page.coverage()).isEqualTo(Coverage.COMPLETE);
    }

    private void fail(String how, List<String> nodes) {
        switch (how) {
            case "crash" -> nodes.forEach(cluster::crash);
            case "reject" -> nodes.forEach(node -> cluster.shard(node).rejectReads(() -> true));
            default -> cluster.setMessageFilter((to, _) -> !nodes.contains(to.value()));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"crash", "reject", "stall"})
    void oneFailedReplicaIsNamedAndIsPartialOnlyForALowerN(String how) {
        store(KEY, VALUE, 3, 0, 1, 2);
        fail(how, replicas.subList(0, 1));

        assertThat(range(null).coverage()).isEqualTo(withoutFirst(false));
        assertThat(range(1).coverage()).isEqualTo(withoutFirst(true));
        assertThat(list(null, null).coverage()).isEqualTo(withoutFirst(false));
        assertThat(list(null, Symbolic.QUORUM).coverage()).isEqualTo(withoutFirst(false));
        assertThat(list(1, null).coverage()).isEqualTo(withoutFirst(true));
    }

    @ParameterizedTest
    @ValueSource(strings = {"crash", "reject", "stall"})
    void listingOfOneReplicaFailsUnlessItIsSloppy(String how) {
        store(KEY, VALUE, 3, 0, 1, 2);
        fail(how, replicas.subList(0, 2));
        timeoutNanos = 50_000_000;

        assertThat(list(null, null, null, 1))
                .isInstanceOfSatisfying(
                        Failure.QuorumNotMet.class,
                        failure -> assertThat(failure.required()).isEqualTo(2));

        kind = Quorum.Kind.SLOPPY;
        ListOutcome.Listed page = list(null, null);

        assertThat(page.keys()).hasSize(1);
        assertThat(page.isPartial()).isTrue();
        assertThat(list(null, Symbolic.QUORUM, null, 1)).isInstanceOf(Failure.QuorumNotMet.class);
    }

    private void dropScansTo(String node) {
        cluster.setMessageFilter((to, message) ->
                !to.value().equals(node)
                        || !(message instanceof ListPartitions || message instanceof ReadRange));
    }

    @Test
    void replicaThatRespondsOnlyToProbesGetsTheFullWait() {
        dropScansTo(replicas.getFirst());
        timeoutNanos = 3_000_000_000L;

        assertThat(list(null, null).coverage()).isEqualTo(withoutFirst(false));
        assertThat(waitedMillis).isBetween(1_500, 1_550);
        assertThat(range(null).coverage()).isEqualTo(withoutFirst(false));
        assertThat(waitedMillis).isBetween(500, 550);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replicaThatStallsAfterAProbeIsLeftEarlyUnlessThePageWouldBePartial(boolean namesN) {
        AtomicInteger probes = new AtomicInteger();
        cluster.setMessageFilter((to, message) ->
                !to.value().equals(replicas.getFirst())
                        || (message instanceof PeerRequest.Probe && probes.getAndIncrement() == 0));

        assertThat(range(namesN ? 1 : null).coverage()).isEqualTo(withoutFirst(namesN));
        assertThat(waitedMillis >= 500).as("waited for the fallback delay").isEqualTo(namesN);
    }

    @Test
    void replicaThatFailsAfterItsPageFailsNoRequest() {
        store(KEY, VALUE, 3, 1, 2);
        cluster.setMessageFilter((to, message) ->
                !(message instanceof ReplicaRead) || !to.value().equals(replicas.getFirst()));

        ListOutcome.Listed page = list(null, null);
        assertThat(page.keys()).hasSize(1);
        assertThat(page.isPartial()).isFalse();
        kind = Quorum.Kind.SLOPPY;
        assertThat(list(null, null).isPartial()).isTrue();
        cluster.advanceMillis(7_000);
        assertThat(range(null).coverage()).isEqualTo(withoutFirst(false));
    }

    @Test
    void deletedKeyIsNotListedIfAReplicaWithTheDeleteFailsAfterItsPage() {
        store(KEY, DELETED, 3, 0, 1);
        store(KEY, VALUE, 3, 2);
        cluster.setMessageFilter((to, message) ->
                !(message instanceof ReplicaRead) || !to.value().equals(replicas.getFirst()));

        assertThat(list(null, null, null, 9)).isEqualTo(new ListOutcome.Listed(List.of(), null));
    }

    @Test
    void pageEndsBeforeTheFirstKeyThatCannotBeChecked() {
        Key later = ShardFixture.key(1);
        store(KEY, VALUE, 3, 0, 1, 2);
        store(later, DELETED, 3, 0, 1);
        store(later, VALUE, 3, 2);
        cluster.setMessageFilter((_, message) -> !(message instanceof ReplicaRead));

        ListOutcome.Listed page = (ListOutcome.Listed) list(null, null, null, 9);

        assertThat(page.keys()).containsExactly(KEY.bytes());
        assertThat(page.isPartial()).isFalse();
        assertThat(page.next()).isEqualTo(KEY.bytes());
        assertThat(list(null, null, page.next(), 9)).isInstanceOf(Failure.class);
    }

    @Test
    void ringChangeDuringTheCheckRestartsThePage() {
        store(KEY, VALUE, 3, 0);
        store(KEY, DELETED, 3, 1, 2);
        cluster.setMessageFilter((_, message) -> !(message instanceof ReplicaRead));
        ListRequest request = new ListRequest("b", new byte[0], null, 9, timeoutNanos);

        ListOutcome outcome =
                await(listener -> {
                    cluster.node(coordinator).ordinaryKeys().list(request, listener);
                    cluster.advanceMillis(50);
                    cluster.setMessageFilter((_, _) -> true);
                    cluster.join("n6");
                });

        assertThat(outcome).isEqualTo(new ListOutcome.Listed(List.of(), null));
    }
}
