package coterie.simulator.cluster;

import static coterie.simulator.cluster.FourNodeCluster.KEY;
import static coterie.simulator.cluster.FourNodeCluster.TIMEOUT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.message.Message;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapView;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Change;
import coterie.storage.update.Merge;
import coterie.storage.version.Actor;
import coterie.storage.version.Dot;
import coterie.storage.version.MapExpiry;
import coterie.storage.version.Receipt;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** The expiry of a map that is updated through a replica that has missed acknowledged writes. */
@ParameterizedClass
@ValueSource(ints = {0, 100})
class StaleMapCoordinatorTest {

    private static final int STALE = 2;

    private final FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
    private final long soon = cluster.node(0).clusterMillis() + 60_000;
    private final long later = soon + 60_000;

    /** Every update also adds these elements, so that each rule is tested with a large map too. */
    private final List<MapEntry> elements;

    StaleMapCoordinatorTest(int elementCount) {
        elements =
                IntStream.range(0, elementCount)
                        .mapToObj(i -> MapEntry.element("s", "e" + i))
                        .toList();
    }

    private MapUpdate enabling(String flag) {
        return new MapUpdate(
                Stream.concat(elements.stream(), Stream.of(MapEntry.flag(flag))).toList(),
                List.of(),
                List.of(),
                1 << 20);
    }

    private void update(int node, MapUpdate update, int w) {
        assertThat(send(node, update, w)).isInstanceOf(WriteOutcome.Written.class);
    }

    private Object send(int node, MapUpdate update, int w) {
        PutRequest put =
                new PutRequest(
                        KEY,
                        new KeyWrite.UpdateMap(update),
                        null,
                        null,
                        3,
                        new ReplicaCount.Exactly(w),
                        Quorum.Kind.STRICT,
                        TIMEOUT_NANOS,
                        null);
        return cluster.sendAndAwait(
                listener -> cluster.node(node).ordinaryKeys().put(put, listener::accept));
    }

    private void beginMissingWrites() {
        cluster.interceptor.dropFilter =
                (to, message) ->
                        message instanceof RepairRequest<?>
                                || (to.equals(cluster.machines.get(STALE).id())
                                        && message instanceof WriteRequest<?>);
    }

    private void assertMap(long expiresAtMillis, String... flags) {
        Siblings visible =
                cluster.storedSiblings(0)
                        .merge(cluster.storedSiblings(STALE))
                        .visibleAt(cluster.node(0).clusterMillis(), false);
        assertThat(MapExpiry.of(visible.values()).expiresAtMillis()).isEqualTo(expiresAtMillis);
        assertThat(MapView.of(visible).flags()).containsExactlyInAnyOrder(flags);
    }

    @Test
    void anAssignmentWinsOverAnEarlierOneWithALaterTimeThatTheCoordinatorMissed() {
        update(STALE, enabling("a"), 3);
        beginMissingWrites();
        // The majority has an assignment from a node whose clock is fast.
        Siblings stored = cluster.storedSiblings(0);
        Dot dot = new Dot(new Actor(77, 1), 1);
        List<Sibling> entries = new ArrayList<>(stored.values());
        entries.add(new Sibling(dot, later, MapEntry.register("state", "1").toContent()));
        Merge paid =
                new Merge(
                        new ReplicatedRecord(
                                Siblings.of(stored.context().withAllUpTo(dot), entries), 3),
                        false);
        for (int node = 0; node < STALE; node++) {
            Objects.requireNonNull(cluster.machines.get(node).process())
                    .shards()
                    .forEach(shard -> shard.engine().update(KEY, paid, _ -> {}));
        }
        cluster.advanceMillis(100);
        update(
                STALE,
                new MapUpdate(
                        List.of(MapEntry.register("state", "2")), List.of(), List.of(), 1 << 20),
                2);

        assertThat(
                        MapView.of(cluster.storedSiblings(0).merge(cluster.storedSiblings(STALE)))
                                .registers())
                .containsEntry("state", "2");
    }

    @Test
    void aCoordinatorThatMissedAReceiptDetectsAnotherUpdateWithItsId() {
        update(STALE, enabling("a"), 3);
        beginMissingWrites();
        update(0, enabling("b").withReceipt(new Receipt(1, 1)), 2);

        assertThat(send(STALE, enabling("c").withReceipt(new Receipt(1, 2)), 2))
                .isEqualTo(new WriteOutcome.Rejected(Change.IdInUse.ID_IN_USE));
    }

    @Test
    void aMapDoesNotInheritTheExpiryOfADeletedOne() {
        update(STALE, enabling("old").expiringAt(soon), 3);
        beginMissingWrites();
        cluster.put(0, Tombstone.TOMBSTONE, null, 2);
        update(0, enabling("a"), 2);

        update(STALE, enabling("b"), 2);

        assertMap(Value.NEVER, "a", "b");
    }

    @Test
    void aTimeToLiveReplacesALongerOneThatTheCoordinatorMissed() {
        beginMissingWrites();
        update(0, enabling("a").expiringAt(later), 2);

        update(STALE, enabling("b").expiringAt(soon), 2);

        assertMap(soon, "a", "b");
    }

    @Test
    void aTimeToLiveFollowsAMissedRemovalOfTheExpiry() {
        update(0, enabling("old").expiringAt(later), 3);
        beginMissingWrites();
        update(0, enabling("a").expiringAt(Value.NEVER), 2);
        // Only the new marker's scope can make an entry from a fast clock expire.
        cluster.machines.getFirst().setClockSkewMillis(3_600_000);
        update(0, enabling("fast"), 2);
        cluster.machines.getFirst().setClockSkewMillis(0);
        update(STALE, enabling("b").expiringAt(soon), 2);

        assertMap(soon, "old", "a", "fast", "b");
        assertThat(cluster.storedSiblings(0).visibleAt(soon, false).values()).isEmpty();
    }

    @Test
    void onlyASmallMapIsFetchedForAMissedRenewal() {
        update(0, enabling("old").expiringAt(soon), 3);
        beginMissingWrites();
        update(0, enabling("a").expiringAt(soon + 1), 2);
        update(STALE, enabling("b").expiringAt(later), 2);

        assertMap(later, "old", "a", "b");
        assertThat(MapView.of(cluster.storedSiblings(STALE)).flags().contains("a"))
                .isEqualTo(elements.isEmpty());
    }

    @Test
    void aRenewalFollowsAMissedDeleteAndTheNextMap() {
        update(0, enabling("old").expiringAt(later), 3);
        beginMissingWrites();
        cluster.put(0, Tombstone.TOMBSTONE, null, 2);
        update(0, enabling("a").expiringAt(later), 2);
        update(STALE, enabling("b").expiringAt(soon), 2);

        assertMap(soon, "a", "b");
        assertThat(MapView.of(cluster.storedSiblings(STALE)).flags()).containsOnly("a", "b");
    }

    @Test
    void aRenewalDoesNotReviveAMapWhoseEndTheCoordinatorMissed() {
        update(0, enabling("old").expiringAt(later), 3);
        beginMissingWrites();
        update(0, enabling("a").expiringAt(0), 2);
        cluster.advanceMillis(1_000);

        update(STALE, enabling("b").expiringAt(soon), 2);

        assertMap(soon, "b");
    }

    @Test
    void anUpdateOfAnExpiringMapNeedsOnlyWReplicas() {
        cluster.machines.get(1).crash();
        cluster.machines.get(STALE).crash();

        update(0, enabling("a").expiringAt(soon), 1);
        update(0, enabling("b"), 1);

        assertMap(soon, "a", "b");
    }

    @Test
    void aMapWithoutAnExpiryIsNotReadEvenIfItOnceHadOne() {
        List<Message> sent = new ArrayList<>();
        cluster.interceptor.dropFilter = (_, message) -> !sent.add(message);
        update(0, enabling("a"), 3);
        assertThat(sent).noneMatch(ReplicaRead.class::isInstance);

        update(0, enabling("b").expiringAt(Value.NEVER), 3);
        assertThat(sent).anyMatch(ReplicaRead.class::isInstance);
        sent.clear();

        update(0, enabling("c"), 3);
        assertThat(sent).noneMatch(ReplicaRead.class::isInstance);
    }
}
