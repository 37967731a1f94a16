package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.testkit.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SimulationTest {

    private static final Seeds SEEDS = new Seeds(1, 2);
    private static final Seeds CI_SEEDS = SEEDS.nextRangeEndingAt(20);
    private static final int FAULT_FREE_SEEDS = 2;

    /** The limits on the share of failed requests, with and without injected faults. */
    private static final int MAX_FAILED_PERCENT = 50;

    private static final int MAX_FAILED_PERCENT_WITHOUT_FAULTS = 5;
    private static final int LONG_SEEDS = 2_000;

    @ParameterizedTest(name = "{0} shards")
    @ValueSource(ints = {1, 2, 4})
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
        long responses = 0;
        long failures = 0;
        for (long seed : seeds) {
            Scenario scenario = Scenario.of(seed, 0, shards, PlantedFault.NONE);

            Simulation.Result result = Simulation.run(scenario);

            assertThat(result.violations()).as("seed %d", seed).isEmpty();
            if (seeds.isReplayed(seed)) {
                assertThat(Simulation.run(scenario).traceHash())
                        .as("seed %d", seed)
                        .isEqualTo(result.traceHash());
            }
            responses += result.responseCount();
            failures += result.failureCount();
        }
        assertThat(100 * failures / responses).isLessThan(MAX_FAILED_PERCENT);
    }

    @Test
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

    /**
     * A regression seed for a repair session that ends as soon as it is dequeued, and then blocks
     * its partition.
     */
    @Test
    @Tag("ci")
    void seed54347ViolatesNoRule() {
        assertThat(Simulation.run(Scenario.of(54_347, 0, 0, PlantedFault.NONE)).violations())
                .isEmpty();
    }

    @Test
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
