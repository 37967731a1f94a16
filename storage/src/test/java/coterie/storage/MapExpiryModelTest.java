package coterie.storage;

import static coterie.storage.MapReplica.adding;
import static coterie.storage.MapReplica.mergeAll;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.property.Property;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapView;
import coterie.storage.update.Change;
import coterie.storage.update.ExpireValues;
import coterie.storage.update.FoldCounters;
import coterie.storage.update.MergeDelta;
import coterie.storage.version.CausalContext;
import coterie.storage.version.MapExpiry;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Compares three replicas of an expiring map with one simple map that sees every update at once.
 */
class MapExpiryModelTest {

    private static final int SCHEDULES = Integer.getInteger("schedules", 100);
    private static final int STEPS = 150;
    private static final long TTL_MILLIS = 2 * CounterFolding.RETRY_WINDOW_MILLIS;

    enum Fault {
        NONE,
        REPLICA_FREES_ALONE,
        FOLDS_ACROSS_GENERATIONS,
        UPDATE_IGNORES_TIME
    }

    private static void check(Fault fault, Consumer<Model> schedule) {
        Property.forAll(
                SCHEDULES,
                random -> random.nextLong(),
                seed -> schedule.accept(new Model(new SplittableRandom(seed), fault)));
    }

    @Test
    void networkPartitionsNeitherLoseARenewedMapNorReviveAnExpiredOne() {
        check(Fault.NONE, Model::runRenewals);
    }

    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void plantedFaultIsFound(Fault fault) {
        assertThatThrownBy(() -> check(fault, Model::runRenewals))
                .hasMessageContaining("the visible");
    }

    @Test
    void connectedReplicasFollowEveryChangeOfTheExpiry() {
        check(
                Fault.NONE,
                model -> {
                    for (int step = 0; step < STEPS; step++) {
                        model.changeAnything();
                        model.heal();
                        model.compare();
                    }
                });
    }

    @Test
    void aStaleReplicaThatReadsFirstFollowsEveryChangeOfTheExpiry() {
        check(Fault.NONE, Model::runWithStaleCoordinators);
    }

    @Test
    void replicasConvergeAfterAnyUpdatesWithSkewedClocks() {
        check(
                Fault.NONE,
                model -> {
                    model.maxSkewMillis = TTL_MILLIS;
                    for (int step = 0; step < STEPS; step++) {
                        model.changeAnything();
                    }
                    model.heal();
                });
    }

    private static final class Model {
        private final SplittableRandom random;
        private final Fault fault;
        private final MapReplica[] replicas = {
            new MapReplica(1), new MapReplica(2), new MapReplica(3)
        };
        private final List<Change.Store> sent = new ArrayList<>();
        private final List<MapUpdate> retriable = new ArrayList<>();
        private List<CounterSubtotalVersion> confirmed = List.of();
        private long now = MapReplica.NOW_MILLIS;
        private long healedAt = now;
        private long maxSkewMillis;
        private boolean readsFirst;
        private int names;

        private final Set<String> flags = new TreeSet<>();
        private long count;
        private long expiresAt = Value.NEVER;

        Model(SplittableRandom random, Fault fault) {
            this.random = random;
            this.fault = fault;
            for (MapReplica replica : replicas) {
                replica.maxSingleIds = 3;
            }
        }

        void runRenewals() {
            for (int step = 0; step < STEPS; step++) {
                switch (random.nextInt(10)) {
                    case 0, 1 -> {
                        MapUpdate update = increment().expiringAt(now + TTL_MILLIS);
                        update(update);
                        if (update.hasRequestId()) {
                            retriable.add(update);
                        }
                    }
                    case 2 -> retry();
                    case 3 -> {
                        if (!flags.isEmpty()) {
                            update(adding(MapEntry.flag("f" + names++)));
                        }
                    }
                    default -> runBackground();
                }
                // A replica keeps only a few generations, so a longer partition may lose one.
                if (now - healedAt >= TTL_MILLIS) {
                    heal();
                    compare();
                }
            }
        }

        /** Only the first replica receives every update, and the others read it. */
        void runWithStaleCoordinators() {
            readsFirst = true;
            for (int step = 0; step < STEPS; step++) {
                changeAnything();
                replicas[0].merge(replicas[1].siblings());
                replicas[0].merge(replicas[2].siblings());
                compare();
            }
        }

        private Change coordinate(MapUpdate update) {
            MapReplica replica = anyReplica();
            return replica.update(update, (readsFirst ? replicas[0] : replica).siblings(), null);
        }

        private Change delete() {
            CausalContext context = readsFirst ? replicas[0].siblings().context() : null;
            return anyReplica().write(Tombstone.TOMBSTONE, context);
        }

        void changeAnything() {
            switch (random.nextInt(14)) {
                case 0 -> update(increment());
                case 1 -> update(increment().expiringAt(Value.NEVER));
                case 2, 3, 4 ->
                        update(
                                increment()
                                        .expiringAt(
                                                now
                                                        + random.nextLong(
                                                                -TTL_MILLIS / 4, TTL_MILLIS)));
                case 5 -> {
                    flags.add("n");
                    MapUpdate clear =
                            new MapUpdate(List.of(), List.of(), List.copyOf(flags), 1 << 20);
                    sent.add((Change.Store) (random.nextBoolean() ? delete() : coordinate(clear)));
                    reset();
                }
                default -> runBackground();
            }
        }

        private MapReplica anyReplica() {
            MapReplica replica = replicas[random.nextInt(replicas.length)];
            replica.wallMillis = now + random.nextLong(maxSkewMillis + 1);
            replica.clusterMillis =
                    fault == Fault.UPDATE_IGNORES_TIME ? MapReplica.NOW_MILLIS : replica.wallMillis;
            return replica;
        }

        /** Some updates make the map large, so that it is packed and sent as patches. */
        private MapUpdate increment() {
            MapEntry[] entries = new MapEntry[random.nextInt(12) == 0 ? 32 : 2];
            entries[0] =
                    MapEntry.counter(
                            "n",
                            random.nextBoolean() ? "" : "id" + names,
                            random.nextInt(1, 1_000));
            for (int i = 1; i < entries.length; i++) {
                entries[i] = MapEntry.flag("f" + names++);
            }
            return adding(entries);
        }

        private void update(MapUpdate update) {
            sent.add((Change.Store) coordinate(update));
            for (MapEntry entry : update.added()) {
                count += entry.total().longValueExact();
                if (entry.kind() == MapEntry.Kind.FLAG) {
                    flags.add(entry.field());
                }
            }
            expiresAt = update.expiresAtMillis().orElse(expiresAt);
            advance(1);
        }

        /** An older attempt would shorten the expiry, so only the latest update is retried. */
        private void retry() {
            retriable.removeIf(update ->
                    update.expiresAtMillis().getAsLong() != expiresAt
                            || now - (expiresAt - TTL_MILLIS) > CounterFolding.RETRY_WINDOW_MILLIS);
            retriable.forEach(update -> sent.add((Change.Store) anyReplica().update(update)));
        }

        private void advance(long millis) {
            now += millis;
            if (expiresAt <= now) {
                reset();
            }
        }

        private void reset() {
            flags.clear();
            count = 0;
            expiresAt = Value.NEVER;
        }

        private void runBackground() {
            MapReplica replica = anyReplica();
            switch (random.nextInt(10)) {
                case 0, 1, 2 -> advance(random.nextLong(TTL_MILLIS));
                case 3, 4 -> {
                    replica.apply(new ExpireValues(0, now));
                    if (fault == Fault.REPLICA_FREES_ALONE) {
                        replica.replace(replica.siblings().withoutExpiredEntries(now));
                        replica.write(Tombstone.TOMBSTONE, CausalContext.EMPTY);
                    }
                }
                case 5 -> replica.renewIncarnation();
                case 6 -> confirmOrFold();
                default -> deliverTo(replica);
            }
        }

        private void deliverTo(MapReplica replica) {
            if (sent.isEmpty()) {
                return;
            }
            Change.Store message = sent.get(random.nextInt(sent.size()));
            if (message.patch() == null
                    || replica.apply(new MergeDelta(message.patch(), 3))
                            instanceof Change.VersionMismatch) {
                replica.merge(message.record().siblings());
            }
        }

        /** Other steps run between the two phases. Healing stands for the purge proof. */
        private void confirmOrFold() {
            MapReplica first = replicas[0];
            if (confirmed.isEmpty()) {
                List<CounterSubtotalVersion> listed = new ArrayList<>(candidates(first));
                for (MapReplica replica : replicas) {
                    listed.retainAll(candidates(replica));
                }
                CausalContext listedContext = first.siblings().context();
                heal();
                confirmed =
                        CounterFolding.unchangedCandidates(first.siblings(), listed, listedContext);
                return;
            }
            if (fault == Fault.FOLDS_ACROSS_GENERATIONS) {
                first.replace(CounterFolding.fold(first.siblings(), confirmed));
            }
            first.apply(new FoldCounters(confirmed, now));
            confirmed = List.of();
        }

        private List<CounterSubtotalVersion> candidates(MapReplica replica) {
            return CounterFolding.listCandidates(replica.siblings(), replica.actor(), now);
        }

        void heal() {
            mergeAll(replicas);
            deliverTo(anyReplica());
            assertThat(List.of(replicas[1].siblings(), replicas[2].siblings()))
                    .containsOnly(replicas[0].siblings());
            sent.clear();
            healedAt = now;
        }

        void compare() {
            Siblings visible = replicas[0].siblings().visibleAt(now, false);
            MapView view = MapView.of(visible);
            assertThat(List.copyOf(view.flags()))
                    .as("the visible flags")
                    .isEqualTo(List.copyOf(flags));
            assertThat(view.counters().getOrDefault("n", BigInteger.ZERO))
                    .as("the visible count")
                    .isEqualTo(count);
            assertThat(MapExpiry.of(visible.values()).expiresAtMillis())
                    .as("the visible expiry")
                    .isEqualTo(expiresAt);
            assertThat(visible.isAbsent()).isEqualTo(flags.isEmpty());
        }
    }
}
