package coterie.storage;

import static coterie.storage.MapReplica.adding;
import static coterie.storage.MapReplica.removing;
import static coterie.storage.MapReplica.sync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.Key;
import coterie.storage.map.Folding;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.TotalVersion;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Each rule of maps has a schedule that holds with the rule, and fails when its fault is planted.
 */
class MapFaultsTest {

    private static final Key KEY = Key.of("b", new byte[] {1});
    private static final long LATER_MILLIS = MapReplica.NOW_MILLIS + Folding.RETRY_MILLIS + 1;

    enum Fault {
        KEEPS_ACTOR(Schedule::aWriteIsSentButLostInACrash),
        JOINS_CONTEXT(Schedule::aStaleReplicaRemoves),
        NO_READ(Schedule::aStaleReplicaRemoves),
        NO_DOT(Schedule::aStaleReplicaRemoves),
        ID_IN_TOTAL(Schedule::aRetryReachesAnotherReplica),
        STAND_IN(Schedule::aTotalGrowsAfterAFold),
        FOLDS_LIVE(Schedule::aTotalGrowsAfterAFold),
        NO_FOLD(Schedule::replicasCrashOften),
        YOUNG_ID(Schedule::aRetryFollowsAFold),
        SPLITS_ID(Schedule::anIdHasAnOldAndAYoungEntry),
        NO_PROOF(Schedule::aLaterTotalWaitsInAHint),
        NO_AGREE(Schedule::aLaterTotalIsOnOneReplica),
        ANY_PROPOSER(Schedule::twoReplicasCouldFold),
        NEW_DOT(Schedule::aDeleteIsConcurrentWithAFold),
        SAME_DIGEST(Schedule::aFoldChangesOnlyARevision);

        @SuppressWarnings("ImmutableEnumChecker") // a method reference
        private final Consumer<Schedule> schedule;

        Fault(Consumer<Schedule> schedule) {
            this.schedule = schedule;
        }
    }

    @ParameterizedTest
    @EnumSource
    void theRuleHoldsAndItsFaultIsFound(Fault fault) {
        fault.schedule.accept(new Schedule(null));

        assertThatThrownBy(() -> fault.schedule.accept(new Schedule(fault)))
                .isInstanceOfAny(AssertionError.class, DivergedException.class);
    }

    private static final class Schedule {

        private final @Nullable Fault fault;
        private final MapReplica a = new MapReplica(1);
        private final MapReplica b = new MapReplica(2);
        private final MapReplica c = new MapReplica(3);
        private final List<Siblings> hints = new ArrayList<>();

        Schedule(@Nullable Fault fault) {
            this.fault = fault;
        }

        private void leaveTotal(MapReplica replica, long amount) {
            replica.increment("", amount);
            replica.renew();
            replica.update(adding(MapEntry.flag("restarted")));
            sync(a, b, c);
        }

        /** Lists, waits for the proof, and returns what the replicas name. */
        private List<TotalVersion> agree(long millis) {
            List<MapReplica> asked = fault == Fault.NO_AGREE ? List.of(a) : List.of(a, b, c);
            List<List<TotalVersion>> listed =
                    asked.stream()
                            .map(one ->
                                    Folding.list(
                                            one.siblings(),
                                            fault == Fault.FOLDS_LIVE ? null : one.actor(),
                                            fault == Fault.YOUNG_ID ? LATER_MILLIS : millis))
                            .toList();
            if (fault != Fault.NO_PROOF) {
                hints.forEach(c::merge);
            }
            List<TotalVersion> agreed = new ArrayList<>(listed.getFirst());
            for (int i = 0; i < asked.size(); i++) {
                agreed.retainAll(Folding.unchanged(asked.get(i).siblings(), listed.get(i)));
            }
            return agreed;
        }

        private void fold(long millis) {
            if (fault != Fault.NO_FOLD) {
                a.apply(new Fold(agree(millis), millis));
            }
        }

        private void expect(long count) {
            hints.forEach(c::merge);
            sync(a, b, c);
            assertThat(a.count()).isEqualTo(count);
            assertThat(List.of(b.siblings(), c.siblings())).containsOnly(a.siblings());
        }

        /** Returns what a replica has sent before it crashed without syncing it. */
        private Siblings incrementAndCrash(MapReplica replica, long amount) {
            RecordLookup synced = replica.held;
            replica.increment("", amount);
            Siblings sent = replica.siblings();
            replica.held = synced;
            if (fault != Fault.KEEPS_ACTOR) {
                replica.renew();
            }
            replica.update(adding(MapEntry.flag("restarted")));
            return sent;
        }

        void aWriteIsSentButLostInACrash() {
            a.increment("", 1);
            b.merge(incrementAndCrash(a, 2));
            a.increment("", 4);
            expect(7);
        }

        void aStaleReplicaRemoves() {
            b.update(adding(MapEntry.element("s", "x"), MapEntry.element("s", "y")));
            CausalContext seen = b.siblings().context();
            Siblings read =
                    fault == Fault.NO_READ
                            ? a.siblings()
                            : fault == Fault.JOINS_CONTEXT
                                    ? Siblings.of(seen, List.of())
                                    : b.siblings();
            a.update(removing(MapEntry.element("s", "x")), read, seen);
            if (fault == Fault.NO_DOT) {
                a.replace(
                        Siblings.of(
                                seen,
                                a.siblings().values().stream()
                                        .filter(one -> !one.isTombstone())
                                        .toList()));
            }
            expect(0);
            assertThat(a.view().sets().get("s")).containsExactly("y");
        }

        void aRetryReachesAnotherReplica() {
            String id = fault == Fault.ID_IN_TOTAL ? "" : "id";
            a.increment(id, 1);
            b.increment(id, 1);
            expect(1);
        }

        void aTotalGrowsAfterAFold() {
            MapReplica coordinator = fault == Fault.STAND_IN ? new MapReplica(4) : b;
            leaveTotal(a, 1);
            coordinator.increment("", 2);
            sync(a, b, c, coordinator);
            fold(LATER_MILLIS);
            coordinator.increment("", 4);
            c.merge(coordinator.siblings());
            expect(7);
        }

        void replicasCrashOften() {
            for (int i = 0; i < 40; i++) {
                leaveTotal(List.of(a, b, c).get(i % 3), 1);
            }
            assertThat(Folding.isDue(a.siblings(), 3)).isTrue();
            fold(LATER_MILLIS);
            expect(40);
            assertThat(Folding.isDue(a.siblings(), 3)).isFalse();
        }

        void aRetryFollowsAFold() {
            a.increment("id", 1);
            sync(a, b, c);
            fold(MapReplica.NOW_MILLIS + Folding.RETRY_MILLIS);
            a.increment("id", 1);
            expect(1);
        }

        void anIdHasAnOldAndAYoungEntry() {
            a.increment("id", 1);
            Siblings first = a.siblings();
            b.apply(
                    new MapWrite(
                            adding(MapEntry.counter("n", "id", 1)),
                            Siblings.NONE,
                            null,
                            0,
                            3,
                            LATER_MILLIS - 1));
            sync(a, b, c);
            fold(LATER_MILLIS);
            if (fault == Fault.SPLITS_ID) {
                a.merge(Folding.fold(first, Folding.list(first, null, LATER_MILLIS)));
            }
            expect(1);
        }

        void aLaterTotalWaitsInAHint() {
            leaveTotal(a, 1);
            b.increment("", 2);
            sync(a, b, c);
            hints.add(incrementAndCrash(b, 4));
            fold(LATER_MILLIS);
            expect(7);
        }

        void aLaterTotalIsOnOneReplica() {
            leaveTotal(a, 1);
            b.increment("", 2);
            sync(a, b, c);
            c.merge(incrementAndCrash(b, 4));
            fold(LATER_MILLIS);
            expect(7);
        }

        void twoReplicasCouldFold() {
            leaveTotal(a, 1);
            leaveTotal(b, 2);
            leaveTotal(c, 4);
            List<TotalVersion> agreed = agree(LATER_MILLIS);
            a.apply(new Fold(List.of(agreed.get(0), agreed.get(2)), LATER_MILLIS));
            (fault == Fault.ANY_PROPOSER ? b : a)
                    .apply(new Fold(agreed.subList(1, 3), LATER_MILLIS));
            expect(7);
        }

        void aDeleteIsConcurrentWithAFold() {
            leaveTotal(a, 1);
            leaveTotal(b, 2);
            fold(LATER_MILLIS);
            if (fault == Fault.NEW_DOT) {
                a.update(
                        new MapUpdate(
                                List.of(MapEntry.counter("n", "", a.count())),
                                List.of(),
                                List.of("n"),
                                1 << 20));
            }
            b.write(Tombstone.TOMBSTONE, null);
            expect(0);
        }

        void aFoldChangesOnlyARevision() {
            a.increment("id", 1);
            sync(a, b, c);
            fold(LATER_MILLIS);
            if (!digest(a).equals(digest(b))) {
                sync(a, b);
            }
            assertThat(b.siblings()).isEqualTo(a.siblings());
        }

        private VersionDigest digest(MapReplica replica) {
            Siblings siblings = replica.siblings();
            List<Sibling> values =
                    siblings.values().stream()
                            .map(one ->
                                    fault == Fault.SAME_DIGEST
                                            ? new Sibling(
                                                    one.dot(), 0, new Content("", new byte[0]))
                                            : one)
                            .toList();
            return VersionDigest.of(KEY, Siblings.of(siblings.context(), values), 3);
        }
    }
}
