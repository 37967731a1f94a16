package coterie.storage;

import static coterie.storage.MapReplica.adding;
import static coterie.storage.MapReplica.clearing;
import static coterie.storage.MapReplica.mergeAll;
import static coterie.storage.MapReplica.removing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import coterie.ring.Key;
import coterie.ring.property.Property;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapUpdateCodec;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Change;
import coterie.storage.update.MergeDelta;
import coterie.storage.version.Content;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Large maps are packed, and replicated as patches, with the same results as small ones. */
class LargeMapTest {
    private static final Key KEY = Key.of("b", new byte[] {1});

    private final MapReplica a = new MapReplica(1);
    private final MapReplica b = new MapReplica(2);

    private static MapEntry[] elements(int from, int count) {
        return IntStream.range(from, from + count)
                .mapToObj(i -> MapEntry.element("s", "e" + i))
                .toArray(MapEntry[]::new);
    }

    @Test
    void patchesAndMergesAgreeWithTheDefinitionOfAMergeInAnyOrder() {
        int appliedPatches = 0;
        for (int seed = 0; seed < Property.share(20); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            MapReplica[] replicas = {new MapReplica(1), new MapReplica(2), new MapReplica(3)};
            List<Change.Store> sent = new ArrayList<>();
            for (int step = 0; step < 60; step++) {
                sent.add(updateRandomly(replicas[random.nextInt(3)], random));
                for (int i = 0; i < 4; i++) {
                    Change.Store message = sent.get(Math.max(0, step - random.nextInt(4)));
                    appliedPatches += deliver(message, replicas[random.nextInt(3)]) ? 1 : 0;
                }
            }
        }
        assertThat(appliedPatches).isGreaterThan(Property.share(1_000));
    }

    private static Change.Store updateRandomly(MapReplica replica, SplittableRandom random) {
        if (random.nextInt(20) == 0) {
            replica.renewIncarnation();
        }
        MapEntry[] some = elements(random.nextInt(300), random.nextInt(1, 100));
        int choice = random.nextInt(30);
        MapUpdate update =
                choice == 0 ? clearing("s") : choice < 10 ? removing(some) : adding(some);
        Set<String> expected = choice == 0 ? new TreeSet<>() : setOf(replica);
        update.removed().forEach(entry -> expected.remove(entry.text()));
        update.added().forEach(entry -> expected.add(entry.text()));
        Change.Store store = (Change.Store) replica.update(update);
        assertThat(setOf(replica)).isEqualTo(expected);
        return store;
    }

    private static Set<String> setOf(MapReplica replica) {
        return new TreeSet<>(replica.view().sets().getOrDefault("s", new TreeSet<>()));
    }

    /** Returns whether the patch was enough. */
    private static boolean deliver(Change.Store message, MapReplica receiver) {
        Siblings local = receiver.siblings();
        Siblings remote = message.record().siblings();
        Set<Sibling> expected = new TreeSet<>(Comparator.comparing(Sibling::dot));
        expected.addAll(local.values());
        expected.retainAll(new HashSet<>(remote.values()));
        local.values().stream()
                .filter(sibling -> !remote.context().covers(sibling.dot()))
                .forEach(expected::add);
        remote.values().stream()
                .filter(sibling -> !local.context().covers(sibling.dot()))
                .forEach(expected::add);
        boolean isApplied =
                message.patch() != null
                        && !(receiver.apply(new MergeDelta(message.patch(), 3))
                                instanceof Change.VersionMismatch);
        if (!isApplied) {
            receiver.merge(remote);
        }
        assertThat(List.copyOf(receiver.siblings().values())).isEqualTo(List.copyOf(expected));
        assertThat(receiver.siblings().context()).isEqualTo(local.context().join(remote.context()));
        return isApplied;
    }

    @Test
    void packingDoesNotChangeADigest() {
        a.update(adding(elements(0, 100)));
        a.increment("id", 1);
        a.foldAll();
        a.update(removing(elements(0, 1)));
        // Digests ignore an expiry time, which prevents packing.
        List<Sibling> values = new ArrayList<>(a.siblings().values());
        Sibling first = values.getFirst();
        values.set(
                0,
                new Sibling(
                        first.dot(),
                        first.writtenAtMillis(),
                        ((Content) first.value()).expiringAt(1)));
        Siblings unpacked = Siblings.of(a.siblings().context(), values);

        assertThat(List.of(a.siblings().isLargeMap(), unpacked.isLargeMap()))
                .containsExactly(true, false);
        for (int replicaCount : new int[] {3, 3, 1}) {
            assertThat(new ReplicatedRecord(a.siblings(), replicaCount).digest(KEY))
                    .isEqualTo(new ReplicatedRecord(unpacked, replicaCount).digest(KEY));
        }
    }

    @Test
    void clearingAFoldedCounterAlsoClearsAReplicaThatMissedTheFold() {
        a.update(adding(elements(0, 100)));
        a.increment("one", 1);
        a.increment("two", 2);
        mergeAll(a, b);
        a.foldAll();

        deliver((Change.Store) a.update(clearing("n")), b);

        assertThat(b.view().counters()).isEmpty();
    }

    @Test
    void aPatchWithAReissuedDotIsDetected() {
        MapReplica restored = new MapReplica(1);
        a.update(adding(elements(0, 100)));
        restored.update(adding(elements(0, 100)));
        a.update(adding(MapEntry.flag("f")));
        mergeAll(a, b);
        Change.Store reissued = (Change.Store) restored.update(adding(MapEntry.flag("g")));

        assertThatThrownBy(() -> b.apply(new MergeDelta(reissued.patch(), 3)))
                .isInstanceOf(DivergedException.class);
    }

    @Test
    void aHundredTimesTheEntriesCostLessThanThreeTimesTheAllocation() {
        allocatedByUpdates(100); // loads the classes
        assertThat(allocatedByUpdates(9_800)).isLessThan(3 * allocatedByUpdates(98));
    }

    private static long allocatedByUpdates(int size) {
        MapReplica sender = new MapReplica(1);
        MapReplica receiver = new MapReplica(2);
        sender.update(adding(elements(0, size)));
        mergeAll(sender, receiver);
        return allocatedBy(() -> {
            for (int i = 0; i < 50; i++) {
                for (MapUpdate update :
                        List.of(adding(elements(size + i, 1)), removing(elements(i, 1)))) {
                    receiver.apply(
                            new MergeDelta(((Change.Store) sender.update(update)).patch(), 3));
                    var _ = new ReplicatedRecord(receiver.siblings(), 3).digest(KEY);
                }
            }
        });
    }

    private static long allocatedBy(Runnable work) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        work.run();
        return threads.getCurrentThreadAllocatedBytes() - before;
    }

    @Test
    void forwardingManyRemovalsOnlyCopiesTheirBytes() {
        MapUpdate update = MapUpdateCodec.withEncodedRemovals(removing(elements(1, 200_000)));
        a.update(adding(elements(0, 100)));

        assertThat(allocatedBy(() -> MapUpdateCodec.withEncodedRemovals(update)))
                .isLessThan(6L * MapUpdateCodec.encode(update).length);
        a.update(update);
        assertThat(setOf(a)).containsExactly("e0");
    }
}
