package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.Freshness;
import coterie.replication.api.GetRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReadOutcome;
import coterie.replication.testkit.Seeds;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks every read under random faults and ring changes, and the checks against the true history.
 */
class ReadCheckSimulationTest {

    private static final class Oracle implements NodeObserver {
        private final IdentityHashMap<GetRequest, Expectation> expected = new IdentityHashMap<>();
        private final List<String> violations = new ArrayList<>();
        private final List<SimulatedCluster> clusters = new ArrayList<>();
        private int outdatedCount;
        private int overlappingCount;

        private enum Expectation {
            FRESH,
            NOT_FRESH
        }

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
            BitSet acknowledged =
                    cluster.guarantees(request.key())
                            .requiredWrites(n, n - w + 1, KeyGuarantees.GLOBAL)
                            .written();
            return outcome -> {
                if (!(outcome instanceof ReadOutcome.Read read)) {
                    return;
                }
                KeyHistory history = cluster.history(request.key());
                boolean isOutdated =
                        read.siblings().values().stream()
                                .anyMatch(sibling ->
                                        !sibling.isTombstone()
                                                && history.isSupersededByAny(
                                                        sibling.dot(), acknowledged));
                if (request.kind() == Quorum.Kind.STRICT && read.receipt().required() >= 2) {
                    expected.put(request, Expectation.FRESH);
                } else if (isOutdated
                        && cluster.machines().stream()
                                .allMatch(machine -> machine.restoredAtNanos() < startNanos)) {
                    expected.put(request, Expectation.NOT_FRESH);
                }
            };
        }

        @Override
        public void onReadChecked(GetRequest read, Freshness freshness) {
            Expectation expectation = expected.remove(read);
            if (expectation == null) {
                return;
            }
            boolean mustBeFresh = expectation == Expectation.FRESH;
            overlappingCount += mustBeFresh ? 1 : 0;
            outdatedCount += mustBeFresh ? 0 : 1;
            if (mustBeFresh != freshness.equals(Freshness.FRESH)) {
                violations.add(read + " counts as " + freshness);
            }
        }
    }

    private static Oracle run(Seeds seeds) {
        Oracle oracle = new Oracle();
        for (long seed : seeds) {
            Scenario scenario =
                    seed % 3 == 0
                            ? Scenario.withRingChanges(seed, 1, PlantedFault.NONE)
                            : Scenario.withFrequentOutages(seed, PlantedFault.NONE);
            assertThat(
                            Simulation.observe(
                                            scenario,
                                            oracle,
                                            script -> oracle.clusters.add(script.cluster()))
                                    .violations())
                    .as("seed %d", seed)
                    .isEmpty();
            assertThat(oracle.violations).as("seed %d", seed).isEmpty();
            oracle.expected.clear();
            oracle.clusters.clear();
        }
        return oracle;
    }

    @Test
    @Tag("ci")
    void outdatedReadsAreNeverFreshAndOverlappingStrictReadsAlways() {
        Oracle oracle = run(new Seeds(1, 30));

        assertThat(oracle.outdatedCount).isPositive();
        assertThat(oracle.overlappingCount).isPositive();
    }

    @Test
    @Tag("long")
    @Tag("ordinary-seeds")
    void guaranteesHoldForManySeeds() {
        assertThat(run(Seeds.fromPropertyOrFirst(300)).overlappingCount).isPositive();
    }
}
