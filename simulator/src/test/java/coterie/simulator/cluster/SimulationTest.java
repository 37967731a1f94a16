package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.testkit.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SimulationTest {

    private static final Seeds SEEDS = new Seeds(1, 4);
    private static final Seeds CI_SEEDS = SEEDS.followingUpTo(40);
    private static final int QUIET_SEEDS = 10;

    /** The most requests of a hundred that fail, in trouble and without. */
    private static final int MAX_FAILED = 50;

    private static final int MAX_FAILED_IN_QUIET = 5;
    private static final int LONG_SEEDS = 2_000;

    @ParameterizedTest(name = "{0} shards")
    @ValueSource(ints = {1, 2, 4})
    void keepsEveryRuleThroughCrashesAndCutsAndDoesTheSameEachTime(int shards) {
        runTwice(shards, SEEDS);
    }

    @ParameterizedTest(name = "{0} shards")
    @ValueSource(ints = {1, 2, 4})
    @Tag("ci")
    void keepsEveryRuleAndDoesTheSameEachTimeInTheRemainingSeeds(int shards) {
        runTwice(shards, CI_SEEDS);
    }

    private static void runTwice(int shards, Seeds seeds) {
        long answered = 0;
        long failed = 0;
        for (long seed : seeds) {
            Scenario scenario = Scenario.of(seed, 0, shards, PlantedFault.NONE);

            Simulation.Result once = Simulation.run(scenario);
            Simulation.Result again = Simulation.run(scenario);

            assertThat(once.violations()).as("seed %d", seed).isEmpty();
            assertThat(again.traceHash()).as("seed %d", seed).isEqualTo(once.traceHash());
            answered += once.answered();
            failed += once.failed();
        }
        assertThat(100 * failed / answered).isLessThan(MAX_FAILED);
    }

    @Test
    void findsNothingToComplainOfWhereNothingHappensButClients() {
        for (long seed = 1; seed <= QUIET_SEEDS; seed++) {
            Scenario scenario = Scenario.of(seed, 0, 0, PlantedFault.NONE).quiet();

            Simulation.Result result = Simulation.run(scenario);

            assertThat(result.violations()).as("seed %d", seed).isEmpty();
            assertThat(result.events()).isGreaterThan(1_000);
            assertThat(100 * result.failed() / result.answered())
                    .as("seed %d", seed)
                    .isLessThan(MAX_FAILED_IN_QUIET);
        }
    }

    /**
     * It once found an exchange that ended as soon as it had its turn, and blocked its partition.
     */
    @Test
    void keepsEveryRuleInSeed54347() {
        assertThat(Simulation.run(Scenario.of(54_347, 0, 0, PlantedFault.NONE)).violations())
                .isEmpty();
    }

    @Test
    void anotherSeedIsAnotherRun() {
        assertThat(Simulation.run(Scenario.of(1, 0, 0, PlantedFault.NONE)).traceHash())
                .isNotEqualTo(Simulation.run(Scenario.of(2, 0, 0, PlantedFault.NONE)).traceHash());
    }

    @Test
    @Tag("long")
    @Tag("ordinary-seeds")
    void keepsEveryRuleOverManySeeds() {
        for (long seed : Seeds.ofLongRun(LONG_SEEDS)) {
            Scenario scenario = Scenario.of(seed, 0, 0, PlantedFault.NONE);

            assertThat(Simulation.run(scenario).violations()).as("seed %d", seed).isEmpty();
        }
    }
}
