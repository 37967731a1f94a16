package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.status.Freshness;
import coterie.cluster.status.ReadCheckCount;
import coterie.cluster.status.ReadCheckReport;
import coterie.cluster.testkit.Seeds;
import coterie.ring.NodeId;
import coterie.simulator.check.KeyGuarantees;
import coterie.simulator.check.KeyHistory;
import coterie.simulator.run.Simulation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks every read under random faults and ring changes, and the checks against the true history.
 */
class ReadCheckSimulationTest {

    private static final ReadCheckCount.Setting SETTING =
            new ReadCheckCount.Setting("b", 3, 2, 2, false);

    /** What a read has missed. */
    private enum Truth {
        NOTHING,
        /** A write that any quorum has acknowledged, such as one fallback. */
        ANY_WRITE,
        /** A write that the bucket's w of its primaries have acknowledged. */
        FULL_WRITE
    }

    private static final class Oracle implements NodeObserver {
        private final IdentityHashMap<GetRequest, Truth> truths = new IdentityHashMap<>();
        private final List<String> violations = new ArrayList<>();
        private final List<SimulatedCluster> clusters = new ArrayList<>();
        private final List<ReadCheckCount> counts = new ArrayList<>();
        private int outdatedCount;

        @Override
        public boolean wantsReadChecks() {
            return true;
        }

        @Override
        public Consumer<ReadOutcome> onClientRead(NodeId node, GetRequest request) {
            SimulatedCluster cluster = clusters.getLast();
            int n = Math.min(3, cluster.machine(node).process().node().ring().nonStandbyCount());
            int w = n / 2 + 1;
            long startNanos = cluster.scheduler().now();
            KeyGuarantees guarantees = cluster.guarantees(request.key());
            BitSet full = guarantees.requiredWrites(n, n - w + 1, KeyGuarantees.GLOBAL).written();
            BitSet any = guarantees.acknowledgedWrites();
            return outcome -> {
                if (outcome instanceof ReadOutcome.Read read
                        && cluster.machines().stream()
                                .allMatch(machine -> machine.restoredAtNanos() < startNanos)) {
                    KeyHistory history = cluster.history(request.key());
                    Predicate<BitSet> misses =
                            writes ->
                                    read.siblings().values().stream()
                                            .anyMatch(sibling ->
                                                    !sibling.isTombstone()
                                                            && history.isSupersededByAny(
                                                                    sibling.dot(), writes));
                    truths.put(
                            request,
                            misses.test(full)
                                    ? Truth.FULL_WRITE
                                    : misses.test(any) ? Truth.ANY_WRITE : Truth.NOTHING);
                }
            };
        }

        @Override
        public void onReadChecked(GetRequest read, Freshness freshness) {
            Truth truth = truths.remove(read);
            if (truth == null) {
                return;
            }
            counts.add(ReadCheckCount.of(SETTING, freshness, 100));
            outdatedCount += truth == Truth.NOTHING ? 0 : 1;
            if (truth == Truth.FULL_WRITE
                    ? freshness.result() == Freshness.Result.FRESH
                    : truth == Truth.ANY_WRITE && freshness.equals(Freshness.FRESH)) {
                violations.add(read + " has missed " + truth + ", but counts as " + freshness);
            }
        }
    }

    /** Returns how many checked reads were outdated. */
    private static int run(Seeds seeds) {
        int outdatedCount = 0;
        for (long seed : seeds) {
            Scenario scenario =
                    switch (Math.floorMod(seed, 3)) {
                        case 0 -> Scenario.withRingChanges(seed, 1, PlantedFault.NONE);
                        case 1 -> Scenario.withFrequentOutages(seed, PlantedFault.NONE);
                        default -> Scenario.of(seed, 0, 0, PlantedFault.NONE);
                    };
            Oracle oracle = new Oracle();
            assertThat(
                            Simulation.observe(
                                            scenario,
                                            oracle,
                                            script -> oracle.clusters.add(script.cluster()))
                                    .violations())
                    .as("seed %d", seed)
                    .isEmpty();
            assertThat(oracle.violations).as("seed %d", seed).isEmpty();
            // The clients choose all kinds of quorums.
            ReadCheckReport report =
                    new ReadCheckReport(100, oracle.counts, List.of(SETTING.bucket()));
            for (ReadCheckCount count : ReadCheckReport.combine(List.of(report))) {
                assertThat(count.upperBound())
                        .as("seed %d", seed)
                        .isGreaterThanOrEqualTo((double) oracle.outdatedCount / count.checked());
            }
            outdatedCount += oracle.outdatedCount;
        }
        return outdatedCount;
    }

    @Test
    @Tag("ci")
    void outdatedReadsAreNeverFreshAndTheBoundIsNeverBelowTheTruth() {
        assertThat(run(new Seeds(1, 30))).isPositive();
    }

    @Test
    @Tag("long")
    @Tag("ordinary-seeds")
    void guaranteesHoldForManySeeds() {
        Seeds seeds = Seeds.fromPropertyOrFirst(300);
        int outdatedCount = run(seeds);
        if (seeds.isStandard()) {
            assertThat(outdatedCount).isPositive();
        }
    }
}
