package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.testkit.Seeds;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No session goes back, and none of the rules can be spared. */
class SessionSimulationTest {

    private static final Seeds SEEDS = new Seeds(1, 20);
    private static final Seeds CI_SEEDS = SEEDS.followingUpTo(300);
    private static final int LONG_SEEDS = 3_000;

    private static void run(Seeds seeds) {
        long judged = 0;
        for (long seed : seeds) {
            SessionHistory history = new SessionWorld(seed, SessionWorld.Mistake.NONE).run();

            assertThat(history.violations()).as("seed %d", seed).isEmpty();
            judged += history.judged();
        }
        assertThat(judged).isGreaterThan(30 * seeds.count());
    }

    @Test
    void noSessionGoesBack() {
        run(SEEDS);
    }

    @Test
    @Tag("ci")
    void noSessionOfTheRemainingSeedsGoesBack() {
        run(CI_SEEDS);
    }

    @Test
    @Tag("long")
    @Tag("ordinary-seeds")
    void noSessionOfManySeedsGoesBack() {
        run(Seeds.ofLongRun(LONG_SEEDS));
    }

    @ParameterizedTest
    @EnumSource(value = SessionWorld.Mistake.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("ci")
    void aMistakeIsFound(SessionWorld.Mistake mistake) {
        OptionalLong red =
                LongStream.rangeClosed(1, LONG_SEEDS)
                        .filter(seed ->
                                !new SessionWorld(seed, mistake).run().violations().isEmpty())
                        .findFirst();

        assertThat(red).isPresent();
    }
}
