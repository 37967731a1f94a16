package coterie.storage;

import static coterie.storage.MapReplica.adding;
import static coterie.storage.MapReplica.clearing;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Property;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.map.MapEntry;
import coterie.storage.update.Change;
import coterie.storage.update.FoldCounters;
import coterie.storage.update.MergeDelta;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.MapPatch;
import coterie.storage.version.PackedEntries;
import coterie.storage.version.PartialSiblings;
import coterie.storage.version.Receipt;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** After any merge, a counter is the sum of the increments that no removal has seen. */
class CounterRemovalModelTest {

    private static final int SCHEDULES = 2_000;
    private static final Content PLAIN = new Content("text/plain", new byte[] {1});

    @Test
    void theFirstSchedulesKeepTheSum() {
        check(SCHEDULES / 20);
    }

    @Test
    @Tag("ci")
    @Tag("properties")
    void aCounterIsTheSumOfTheIncrementsThatNoRemovalHasSeen() {
        check(SCHEDULES);
    }

    private static void check(int schedules) {
        Property.forAll(
                schedules,
                random -> random.nextLong(),
                seed -> new Model(new SplittableRandom(seed)).run());
    }

    /**
     * A record, and what it must count. Each increment has its own bit.
     *
     * @param partial the form in which the record is sent first, or null
     */
    private record State(
            Siblings siblings, @Nullable PartialSiblings partial, long known, long removed) {}

    private static final class Replica {
        final MapReplica store;
        long known;
        long removed;

        Replica(int number) {
            store = new MapReplica(number);
        }

        State state(@Nullable PartialSiblings partial) {
            return new State(store.siblings(), partial, known, removed);
        }

        void merge(State state) {
            if (state.partial == null
                    || store.apply(new MergeDelta(state.partial, 3))
                            instanceof Change.VersionMismatch) {
                store.merge(state.siblings);
            }
            known |= state.known;
            removed |= state.removed;
            check();
        }

        void check() {
            assertThat(Long.toBinaryString(store.counterValue()))
                    .as("the counter of %s", store.siblings())
                    .isEqualTo(Long.toBinaryString(known & ~removed));
            assertThat(store.view().counters().containsKey("n")).isEqualTo(known != removed);
        }
    }

    private static final class Model {
        private final SplittableRandom random;
        private final List<Replica> replicas =
                List.of(new Replica(1), new Replica(2), new Replica(3));
        private final List<State> sent = new ArrayList<>();

        /** No message outlasts a purge proof, but a client's context can. */
        private final List<State> readBeforeFold = new ArrayList<>();

        private int increments;

        Model(SplittableRandom random) {
            this.random = random;
            int maxSingleIds = random.nextBoolean() ? 0 : 3;
            replicas.forEach(replica -> replica.store.maxSingleIds = maxSingleIds);
            sent.add(replicas.getFirst().state(null));
        }

        void run() {
            while (increments < Long.SIZE - 2) {
                Replica replica = replicas.get(random.nextInt(replicas.size()));
                Change change = step(replica);
                replica.check();
                MapPatch patch = change instanceof Change.Store store ? store.patch() : null;
                sent.add(
                        replica.state(
                                patch != null
                                        ? patch
                                        : SiblingsDelta.of(replica.store.siblings(), _ -> true)));
                checkMergeLaws(anySent().siblings, anySent().siblings, anySent().siblings);
            }
            heal();
        }

        private static void checkMergeLaws(Siblings x, Siblings y, Siblings z) {
            assertThat(x.merge(y)).isEqualTo(y.merge(x));
            assertThat(x.merge(y).merge(z)).isEqualTo(x.merge(y.merge(z)));
            assertThat(x.merge(y).merge(y)).isEqualTo(x.merge(y));
        }

        private State anySent() {
            int range = random.nextBoolean() ? sent.size() : Math.min(4, sent.size());
            return sent.get(sent.size() - 1 - random.nextInt(range));
        }

        /** Returns what a client has read, which the replica has too. */
        private State anyRead(Replica replica) {
            if (!readBeforeFold.isEmpty() && random.nextInt(3) == 0) {
                return readBeforeFold.get(random.nextInt(readBeforeFold.size()));
            }
            State read = anySent();
            replica.merge(read);
            return read;
        }

        private @Nullable Change step(Replica replica) {
            switch (random.nextInt(40)) {
                case 0, 1 -> {
                    return clear(replica, anyRead(replica));
                }
                case 2, 3 -> delete(replica, anyRead(replica));
                case 4 -> {
                    replica.store.write(Tombstone.TOMBSTONE, null);
                    replica.removed = replica.known;
                }
                case 5 -> restore(replica);
                case 6 -> replica.store.write(PLAIN, replica.store.siblings().context());
                case 7 -> replica.store.renewIncarnation();
                case 8 -> fold();
                case 9 ->
                        replica.store.update(
                                adding(
                                        IntStream.range(0, PackedEntries.MIN_ENTRIES)
                                                .mapToObj(i -> MapEntry.flag("f" + i))
                                                .toArray(MapEntry[]::new)));
                default -> {
                    if (random.nextBoolean()) {
                        return increment(replica);
                    }
                    replica.merge(anySent());
                }
            }
            return null;
        }

        private Change increment(Replica replica) {
            long bit = 1L << increments;
            String id = random.nextInt(3) == 0 ? "id" + increments : "";
            Change change =
                    replica.store.update(
                            adding(MapEntry.counter("n", id, bit))
                                    .withReceipt(
                                            id.isEmpty() || random.nextBoolean()
                                                    ? null
                                                    : new Receipt(increments, 0)));
            if (change instanceof Change.Store) {
                replica.known |= bit;
                increments++;
            }
            return change;
        }

        private Change clear(Replica replica, State read) {
            boolean hasContext = random.nextBoolean();
            Change change =
                    hasContext
                            ? replica.store.updateAfterReading(clearing("n"), read.siblings)
                            : replica.store.update(clearing("n"));
            if (change instanceof Change.Store) {
                replica.removed |= hasContext ? read.known : replica.known;
            }
            return change;
        }

        private void delete(Replica replica, State read) {
            if (replica.store.deleteAfterReading(read.siblings) instanceof Change.Store) {
                replica.removed |= read.known;
            }
        }

        private void restore(Replica replica) {
            long bit = 1L << increments++;
            replica.store.restore(List.<Value>of(MapEntry.counter("n", "", bit).toContent()));
            replica.removed = replica.known;
            replica.known |= bit;
        }

        /** Healing stands for the purge proof. The fold itself spreads like any other change. */
        private void fold() {
            // Time passes, so that no replica extends a block that it has listed.
            for (Replica replica : replicas) {
                replica.store.clusterMillis += 2 * CounterFolding.RETRY_WINDOW_MILLIS;
                replica.store.wallMillis = replica.store.clusterMillis;
            }
            readBeforeFold.clear();
            readBeforeFold.addAll(sent);
            List<CounterSubtotalVersion> listed = new ArrayList<>(candidates(replicas.getFirst()));
            replicas.forEach(replica -> listed.retainAll(candidates(replica)));
            MapReplica first = replicas.getFirst().store;
            CausalContext listedContext = first.siblings().context();
            heal();
            first.apply(
                    new FoldCounters(
                            CounterFolding.unchangedCandidates(
                                    first.siblings(), listed, listedContext),
                            Long.MAX_VALUE));
            replicas.getFirst().check();
            if (random.nextBoolean()) {
                delete(replicas.getLast(), anyRead(replicas.getLast()));
            }
        }

        private static List<CounterSubtotalVersion> candidates(Replica replica) {
            MapReplica store = replica.store;
            return CounterFolding.listCandidates(
                    store.siblings(), store.actor(), store.clusterMillis);
        }

        private void heal() {
            for (Replica sender : replicas) {
                replicas.forEach(receiver -> receiver.merge(sender.state(null)));
            }
            sent.clear();
            sent.add(replicas.getFirst().state(null));
            assertThat(replicas.stream().map(replica -> replica.store.siblings()))
                    .containsOnly(sent.getFirst().siblings);
        }
    }
}
