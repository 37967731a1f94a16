package coterie.storage;

import static coterie.storage.MapReplica.adding;
import static coterie.storage.MapReplica.mergeAll;
import static coterie.storage.MapReplica.removing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.Key;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.update.FoldCounters;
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
 * Shows that each safety rule of maps is needed. Each scenario passes normally, and fails when a
 * fault that breaks the rule is injected. A counter keeps one <em>total</em> for each actor, and
 * <em>folding</em> sums the totals that can no longer change.
 */
class MapFaultsTest {

    private static final Key KEY = Key.of("b", new byte[] {1});
    private static final long AFTER_RETRY_WINDOW_MILLIS =
            MapReplica.NOW_MILLIS + CounterFolding.RETRY_WINDOW_MILLIS + 1;

    enum Fault {
        KEEPS_ACTOR_AFTER_CRASH(FaultScenario::aWriteIsSentButLostInACrash),
        MERGES_CONTEXT_WITHOUT_VALUES(FaultScenario::staleReplicaRemovesAnElement),
        REMOVES_WITHOUT_READING(FaultScenario::staleReplicaRemovesAnElement),
        REMOVES_WITHOUT_NEW_DOT(FaultScenario::staleReplicaRemovesAnElement),
        IGNORES_REQUEST_ID(FaultScenario::aRetryReachesAnotherReplica),
        FALLBACK_COORDINATES(FaultScenario::aTotalGrowsAfterAFold),
        FOLDS_ACTIVE_TOTAL(FaultScenario::aTotalGrowsAfterAFold),
        NEVER_FOLDS(FaultScenario::replicasCrashOften),
        FOLDS_RECENT_REQUEST_ID(FaultScenario::aRetryFollowsAFold),
        FOLDS_PART_OF_REQUEST_ID(FaultScenario::requestIdHasAnExpiredAndARecentEntry),
        FOLDS_BEFORE_HINT_DELIVERY(FaultScenario::newerTotalExistsOnlyInAHint),
        FOLDS_WITHOUT_AGREEMENT(FaultScenario::newerTotalExistsOnOnlyOneReplica),
        ANY_REPLICA_FOLDS(FaultScenario::twoFoldsCoverOverlappingTotals),
        FOLD_ISSUES_NEW_DOT(FaultScenario::aDeleteIsConcurrentWithAFold),
        DIGEST_IGNORES_FOLD(FaultScenario::foldThatKeepsAllDotsStillChangesTheDigest);

        @SuppressWarnings("ImmutableEnumChecker") // the method references are stateless
        private final Consumer<FaultScenario> scenario;

        Fault(Consumer<FaultScenario> scenario) {
            this.scenario = scenario;
        }
    }

    @ParameterizedTest
    @EnumSource
    void scenarioPassesNormallyAndFailsWithTheInjectedFault(Fault fault) {
        fault.scenario.accept(new FaultScenario(null));

        assertThatThrownBy(() -> fault.scenario.accept(new FaultScenario(fault)))
                .isInstanceOfAny(AssertionError.class, DivergedException.class);
    }

    private static final class FaultScenario {

        private final @Nullable Fault fault;
        private final MapReplica a = new MapReplica(1);
        private final MapReplica b = new MapReplica(2);
        private final MapReplica c = new MapReplica(3);
        private final List<Siblings> hints = new ArrayList<>();

        FaultScenario(@Nullable Fault fault) {
            this.fault = fault;
        }

        private void incrementAndRestart(MapReplica replica, long amount) {
            replica.increment("", amount);
            replica.renewIncarnation();
            replica.update(adding(MapEntry.flag("restarted")));
            mergeAll(a, b, c);
        }

        /**
         * Lists each replica's candidates, delivers the hints, and returns the totals that are
         * unchanged on all replicas.
         */
        private List<CounterSubtotalVersion> totalsAllReplicasCanFold(long millis) {
            List<MapReplica> consulted =
                    fault == Fault.FOLDS_WITHOUT_AGREEMENT ? List.of(a) : List.of(a, b, c);
            List<List<CounterSubtotalVersion>> candidatesByReplica =
                    consulted.stream()
                            .map(replica ->
                                    CounterFolding.listCandidates(
                                            replica.siblings(),
                                            fault == Fault.FOLDS_ACTIVE_TOTAL
                                                    ? null
                                                    : replica.actor(),
                                            fault == Fault.FOLDS_RECENT_REQUEST_ID
                                                    ? AFTER_RETRY_WINDOW_MILLIS
                                                    : millis))
                            .toList();
            if (fault != Fault.FOLDS_BEFORE_HINT_DELIVERY) {
                hints.forEach(c::merge);
            }
            List<CounterSubtotalVersion> foldable = new ArrayList<>(candidatesByReplica.getFirst());
            for (int i = 0; i < consulted.size(); i++) {
                foldable.retainAll(
                        CounterFolding.unchangedCandidates(
                                consulted.get(i).siblings(),
                                candidatesByReplica.get(i),
                                CausalContext.EMPTY));
            }
            return foldable;
        }

        private void fold(long millis) {
            if (fault != Fault.NEVER_FOLDS) {
                a.apply(new FoldCounters(totalsAllReplicasCanFold(millis), millis));
            }
        }

        private void assertConvergesTo(long count) {
            hints.forEach(c::merge);
            mergeAll(a, b, c);
            assertThat(a.counterValue()).isEqualTo(count);
            assertThat(List.of(b.siblings(), c.siblings())).containsOnly(a.siblings());
        }

        /**
         * Returns the state that the replica sent to its peers, and then lost in a crash before its
         * sync.
         */
        private Siblings incrementAndCrash(MapReplica replica, long amount) {
            RecordLookup synced = replica.current;
            replica.increment("", amount);
            Siblings sent = replica.siblings();
            replica.current = synced;
            if (fault != Fault.KEEPS_ACTOR_AFTER_CRASH) {
                replica.renewIncarnation();
            }
            replica.update(adding(MapEntry.flag("restarted")));
            return sent;
        }

        void aWriteIsSentButLostInACrash() {
            a.increment("", 1);
            b.merge(incrementAndCrash(a, 2));
            a.increment("", 4);
            assertConvergesTo(7);
        }

        void staleReplicaRemovesAnElement() {
            b.update(adding(MapEntry.element("s", "x"), MapEntry.element("s", "y")));
            CausalContext context = b.siblings().context();
            Siblings readSiblings =
                    fault == Fault.REMOVES_WITHOUT_READING
                            ? a.siblings()
                            : fault == Fault.MERGES_CONTEXT_WITHOUT_VALUES
                                    ? Siblings.of(context, List.of())
                                    : b.siblings();
            a.update(removing(MapEntry.element("s", "x")), readSiblings, context);
            if (fault == Fault.REMOVES_WITHOUT_NEW_DOT) {
                a.replace(
                        Siblings.of(
                                context,
                                a.siblings().values().stream()
                                        .filter(sibling -> !sibling.isTombstone())
                                        .toList()));
            }
            assertConvergesTo(0);
            assertThat(a.view().sets().get("s")).containsExactly("y");
        }

        void aRetryReachesAnotherReplica() {
            String id = fault == Fault.IGNORES_REQUEST_ID ? "" : "id";
            a.increment(id, 1);
            b.increment(id, 1);
            assertConvergesTo(1);
        }

        void aTotalGrowsAfterAFold() {
            MapReplica coordinator = fault == Fault.FALLBACK_COORDINATES ? new MapReplica(4) : b;
            incrementAndRestart(a, 1);
            coordinator.increment("", 2);
            mergeAll(a, b, c, coordinator);
            fold(AFTER_RETRY_WINDOW_MILLIS);
            coordinator.increment("", 4);
            c.merge(coordinator.siblings());
            assertConvergesTo(7);
        }

        void replicasCrashOften() {
            for (int i = 0; i < 40; i++) {
                incrementAndRestart(List.of(a, b, c).get(i % 3), 1);
            }
            assertThat(CounterFolding.isDue(a.siblings(), 3)).isTrue();
            fold(AFTER_RETRY_WINDOW_MILLIS);
            assertConvergesTo(40);
            assertThat(CounterFolding.isDue(a.siblings(), 3)).isFalse();
        }

        void aRetryFollowsAFold() {
            a.increment("id", 1);
            mergeAll(a, b, c);
            fold(MapReplica.NOW_MILLIS + CounterFolding.RETRY_WINDOW_MILLIS);
            a.increment("id", 1);
            assertConvergesTo(1);
        }

        void requestIdHasAnExpiredAndARecentEntry() {
            a.increment("id", 1);
            Siblings first = a.siblings();
            b.apply(
                    MapWrites.of(
                            adding(MapEntry.counter("n", "id", 1)),
                            Siblings.NONE,
                            null,
                            0,
                            3,
                            AFTER_RETRY_WINDOW_MILLIS - 1,
                            256));
            mergeAll(a, b, c);
            fold(AFTER_RETRY_WINDOW_MILLIS);
            if (fault == Fault.FOLDS_PART_OF_REQUEST_ID) {
                a.merge(
                        CounterFolding.fold(
                                first,
                                CounterFolding.listCandidates(
                                        first, null, AFTER_RETRY_WINDOW_MILLIS)));
            }
            assertConvergesTo(1);
        }

        void newerTotalExistsOnlyInAHint() {
            incrementAndRestart(a, 1);
            b.increment("", 2);
            mergeAll(a, b, c);
            hints.add(incrementAndCrash(b, 4));
            fold(AFTER_RETRY_WINDOW_MILLIS);
            assertConvergesTo(7);
        }

        void newerTotalExistsOnOnlyOneReplica() {
            incrementAndRestart(a, 1);
            b.increment("", 2);
            mergeAll(a, b, c);
            c.merge(incrementAndCrash(b, 4));
            fold(AFTER_RETRY_WINDOW_MILLIS);
            assertConvergesTo(7);
        }

        void twoFoldsCoverOverlappingTotals() {
            incrementAndRestart(a, 1);
            incrementAndRestart(b, 2);
            incrementAndRestart(c, 4);
            List<CounterSubtotalVersion> foldable =
                    totalsAllReplicasCanFold(AFTER_RETRY_WINDOW_MILLIS);
            a.apply(
                    new FoldCounters(
                            List.of(foldable.get(0), foldable.get(2)), AFTER_RETRY_WINDOW_MILLIS));
            (fault == Fault.ANY_REPLICA_FOLDS ? b : a)
                    .apply(new FoldCounters(foldable.subList(1, 3), AFTER_RETRY_WINDOW_MILLIS));
            assertConvergesTo(7);
        }

        void aDeleteIsConcurrentWithAFold() {
            incrementAndRestart(a, 1);
            incrementAndRestart(b, 2);
            fold(AFTER_RETRY_WINDOW_MILLIS);
            if (fault == Fault.FOLD_ISSUES_NEW_DOT) {
                a.update(
                        new MapUpdate(
                                List.of(MapEntry.counter("n", "", a.counterValue())),
                                List.of(),
                                List.of("n"),
                                1 << 20));
            }
            b.write(Tombstone.TOMBSTONE, null);
            assertConvergesTo(0);
        }

        void foldThatKeepsAllDotsStillChangesTheDigest() {
            a.increment("id", 1);
            mergeAll(a, b, c);
            fold(AFTER_RETRY_WINDOW_MILLIS);
            if (!digest(a).equals(digest(b))) {
                mergeAll(a, b);
            }
            assertThat(b.siblings()).isEqualTo(a.siblings());
        }

        private VersionDigest digest(MapReplica replica) {
            Siblings siblings = replica.siblings();
            List<Sibling> values =
                    siblings.values().stream()
                            .map(sibling ->
                                    fault == Fault.DIGEST_IGNORES_FOLD
                                            ? new Sibling(
                                                    sibling.dot(), 0, new Content("", new byte[0]))
                                            : sibling)
                            .toList();
            return VersionDigest.of(KEY, Siblings.of(siblings.context(), values), 3);
        }
    }
}
