package coterie.replication.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No session goes back, and none of the rules can be spared. */
class SessionSimulationTest {

    private static final int SEEDS = 300;
    private static final int LONG_SEEDS = 20_000;

    private static void run(int seeds) {
        long judged = 0;
        for (long seed = 1; seed <= seeds; seed++) {
            SessionHistory history = new SessionWorld(seed, SessionWorld.Mistake.NONE).run();

            assertThat(history.violations()).as("seed %d", seed).isEmpty();
            judged += history.judged();
        }
        assertThat(judged).isGreaterThan(30L * seeds);
    }

    @Test
    void noSessionGoesBack() {
        run(SEEDS);
    }

    @Test
    @Tag("long")
    void noSessionOfManySeedsGoesBack() {
        run(LONG_SEEDS);
    }

    @ParameterizedTest
    @EnumSource(value = SessionWorld.Mistake.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void aMistakeIsFound(SessionWorld.Mistake mistake) {
        OptionalLong red =
                LongStream.rangeClosed(1, SEEDS)
                        .filter(seed ->
                                !new SessionWorld(seed, mistake).run().violations().isEmpty())
                        .findFirst();

        assertThat(red).isPresent();
    }
}
