package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import coterie.ring.golden.ExposingSeed;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks in simulation that the session guarantees hold, and that breaking any protocol rule
 * violates them.
 */
class SessionSimulationTest {

    private static final Seeds SEEDS = new Seeds(1, 5);
    private static final Seeds CI_SEEDS = SEEDS.nextRangeEndingAt(20);
    private static final int LONG_SEEDS = 3_000;

    private static void run(Seeds seeds) {
        long checkedReads = 0;
        for (long seed : seeds) {
            SessionHistory history =
                    new SessionSimulation(seed, SessionSimulation.InjectedFault.NONE).run();

            assertThat(history.violations()).as("seed %d", seed).isEmpty();
            checkedReads += history.checkedReads();
        }
        if (seeds.isStandard()) {
            assertThat(checkedReads).isGreaterThan(30 * seeds.count());
        }
    }

    @Test
    void sessionGuaranteesHold() {
        run(SEEDS);
    }

    @Test
    @Tag("ci")
    void sessionGuaranteesHoldForCiSeeds() {
        run(CI_SEEDS);
    }

    @Test
    @Tag("long")
    @Tag("ordinary-seeds")
    void sessionGuaranteesHoldForManySeeds() {
        run(Seeds.fromPropertyOrFirst(LONG_SEEDS));
    }

    @ParameterizedTest
    @EnumSource(
            value = SessionSimulation.InjectedFault.class,
            mode = EnumSource.Mode.EXCLUDE,
            names = "NONE")
    @Tag("ci")
    void checkerDetectsEachInjectedFault(SessionSimulation.InjectedFault fault) {
        ExposingSeed.find(
                "session." + fault,
                LONG_SEEDS,
                seed -> !new SessionSimulation(seed, fault).run().violations().isEmpty(),
                seed ->
                        assertThat(
                                        new SessionSimulation(
                                                        seed, SessionSimulation.InjectedFault.NONE)
                                                .run()
                                                .violations())
                                .isEmpty());
    }
}
