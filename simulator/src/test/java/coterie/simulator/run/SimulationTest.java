package coterie.simulator.run;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.testkit.Seeds;
import coterie.cluster.testkit.VersionPlan;
import coterie.simulator.check.Rule;
import coterie.simulator.cluster.PlantedFault;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.storage.core.tables.CorruptShardException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SimulationTest {

    private static final Seeds SEEDS = new Seeds(1, 2);
    private static final Seeds CI_SEEDS = SEEDS.nextRangeEndingAt(20);
    private static final int FAULT_FREE_SEEDS = 2;

    /** The checkers need successes to check. Faults may fail any share of the other requests. */
    private static final int MIN_SUCCESSES_PER_SEED = 20;

    private static final int MAX_FAILED_PERCENT_WITHOUT_FAULTS = 5;
    private static final int LONG_SEEDS = 2_000;

    @Test
    void runsWithTwoShardsViolateNoRuleAndAreDeterministic() {
        run(2, SEEDS);
    }

    @ParameterizedTest(name = "{0} shards")
    @ValueSource(ints = {1, 4})
    @Tag("ci")
    void runsWithFailuresViolateNoRuleAndAreDeterministic(int shards) {
        run(shards, SEEDS);
    }

    @ParameterizedTest(name = "{0} shards")
    @ValueSource(ints = {1, 2, 4})
    @Tag("ci")
    void runsViolateNoRuleAndAreDeterministicForCiSeeds(int shards) {
        run(shards, CI_SEEDS);
    }

    private static void run(int shards, Seeds seeds) {
        long successes = 0;
        for (long seed : seeds) {
            Scenario scenario = Scenario.of(seed, 0, shards, PlantedFault.NONE);

            Simulation.Result result = Simulation.run(scenario);

            assertThat(result.violations()).as("seed %d", seed).isEmpty();
            if (seeds.isReplayed(seed)) {
                assertThat(Simulation.run(scenario).traceHash())
                        .as("seed %d", seed)
                        .isEqualTo(result.traceHash());
            }
            successes += result.responseCount() - result.failureCount();
        }
        assertThat(successes).isGreaterThan(MIN_SUCCESSES_PER_SEED * seeds.count());
    }

    @Test
    @Tag("ci")
    void runsWithoutFailuresViolateNoRule() {
        for (long seed = 1; seed <= FAULT_FREE_SEEDS; seed++) {
            Scenario scenario = Scenario.of(seed, 0, 0, PlantedFault.NONE).withoutFailures();

            Simulation.Result result = Simulation.run(scenario);

            assertThat(result.violations()).as("seed %d", seed).isEmpty();
            assertThat(result.tracedEventCount()).isGreaterThan(1_000);
            assertThat(100 * result.failureCount() / result.responseCount())
                    .as("seed %d", seed)
                    .isLessThan(MAX_FAILED_PERCENT_WITHOUT_FAULTS);
        }
    }

    /** The kinds of the delivered messages. */
    private static List<String> messagesOf(long seed) {
        Set<String> kinds = new LinkedHashSet<>();
        Simulation.runUntilHealing(
                Scenario.of(seed, 0, 0, PlantedFault.NONE),
                (_, event, _) -> kinds.add(event.substring(event.lastIndexOf(' ') + 1)),
                _ -> {});
        return List.copyOf(kinds);
    }

    /** Returns the cluster after the run. The listener is called when the operator upgrades it. */
    private static SimulatedCluster runFirstSeedWith(
            VersionPlan versions, Consumer<SimulatedCluster> onUpgrade) {
        long seed =
                LongStream.range(1, 100)
                        .filter(candidate -> VersionPlan.of(candidate).equals(versions))
                        .findFirst()
                        .orElseThrow();
        List<SimulatedCluster> clusters = new ArrayList<>();
        Simulation.run(
                Scenario.of(seed, 0, 0, PlantedFault.NONE),
                (_, event, _) -> {
                    if (event.equals("upgrade")) {
                        onUpgrade.accept(clusters.getFirst());
                    }
                },
                script -> clusters.add(script.cluster()));
        return clusters.getFirst();
    }

    @Test
    @Tag("ci")
    void nodesUseLeasesDeltasAndHealthReports() {
        assertThat(SEEDS)
                .flatMap(SimulationTest::messagesOf)
                .contains("LeaseGrant", "ReplicateDelta", "HealthReport");
    }

    @Test
    @Tag("ci")
    void someSeedsStayAtThePreviousVersion() {
        SimulatedCluster cluster =
                runFirstSeedWith(new VersionPlan(ClusterVersion.PREVIOUS, false), _ -> {});

        ClusterMetadata metadata = cluster.metadataChecker().latestMetadata();
        assertThat(metadata.version()).isEqualTo(ClusterVersion.PREVIOUS);
    }

    @Test
    @Tag("ci")
    void someSeedsUpgradeWhileTheClientsAreRunning() {
        List<Integer> responsesBeforeUpgrade = new ArrayList<>();

        SimulatedCluster cluster =
                runFirstSeedWith(
                        new VersionPlan(ClusterVersion.PREVIOUS, true),
                        upgrading -> responsesBeforeUpgrade.add(upgrading.responseCount()));

        assertThat(responsesBeforeUpgrade)
                .singleElement()
                .matches(count -> count > 0 && count < cluster.scenario().requests() - 1);
        ClusterMetadata metadata = cluster.metadataChecker().latestMetadata();
        assertThat(metadata.version()).isEqualTo(ClusterVersion.LATEST);
    }

    @Test
    void corruptShardIsReportedAsAViolationOfItsSeed() {
        Simulation.Result result =
                Simulation.run(
                        Scenario.forScript(1, 0, 0, PlantedFault.NONE),
                        (_, _, _) -> {},
                        script ->
                                script.after(
                                        1,
                                        () -> {
                                            throw new CorruptShardException("planted");
                                        }));

        assertThat(result.violated(Rule.NO_NODE_BREAKS)).isTrue();
    }

    @Test
    @Tag("ci")
    void differentSeedsProduceDifferentTraces() {
        assertThat(Simulation.run(Scenario.of(1, 0, 0, PlantedFault.NONE)).traceHash())
                .isNotEqualTo(Simulation.run(Scenario.of(2, 0, 0, PlantedFault.NONE)).traceHash());
    }

    @Test
    @Tag("long")
    @Tag("ordinary-seeds")
    void runsViolateNoRuleForManySeeds() {
        for (long seed : Seeds.fromPropertyOrFirst(LONG_SEEDS)) {
            Scenario scenario = Scenario.of(seed, 0, 0, PlantedFault.NONE);

            assertThat(Simulation.run(scenario).violations()).as("seed %d", seed).isEmpty();
        }
    }
}
