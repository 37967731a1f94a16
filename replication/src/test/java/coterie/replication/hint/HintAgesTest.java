package coterie.replication.hint;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import coterie.storage.HintBacklog;
import java.util.List;
import org.junit.jupiter.api.Test;

class HintAgesTest {

    private static final long MILLI = 1_000_000;
    private static final long WALL_MILLIS = 1_795_000_000_000L;

    private final HintAges ages = new HintAges();

    private static List<HintBacklog> hintsCreatedAt(long millis) {
        return List.of(new HintBacklog(new NodeId("n2"), 3, 300, millis));
    }

    @Test
    void ageIsNoneWithoutHints() {
        assertThat(ages.oldestAgeMillis(0, WALL_MILLIS, List.of())).isEqualTo(HintAges.NO_HINTS);
    }

    @Test
    void ageFollowsTheHintTimestampWhileTheClocksAgree() {
        ages.oldestAgeMillis(0, WALL_MILLIS, List.of());

        assertThat(
                        ages.oldestAgeMillis(
                                5_000 * MILLI,
                                WALL_MILLIS + 5_000,
                                hintsCreatedAt(WALL_MILLIS + 1_000)))
                .isEqualTo(4_000 + HintAges.TOLERANCE_MILLIS);
    }

    @Test
    void ageIsThatOfTheOldestHintAcrossAllTargets() {
        ages.oldestAgeMillis(0, WALL_MILLIS, List.of());
        List<HintBacklog> twoTargets =
                List.of(
                        new HintBacklog(new NodeId("n2"), 1, 1, WALL_MILLIS + 3_000),
                        new HintBacklog(new NodeId("n3"), 1, 1, WALL_MILLIS + 1_000));

        assertThat(ages.oldestAgeMillis(5_000 * MILLI, WALL_MILLIS + 5_000, twoTargets))
                .isEqualTo(4_000 + HintAges.TOLERANCE_MILLIS);
    }

    @Test
    void hintCreatedBeforeTheProcessStartedHasUnknownAge() {
        assertThat(ages.oldestAgeMillis(0, WALL_MILLIS, hintsCreatedAt(WALL_MILLIS - 10)))
                .isEqualTo(HintAges.UNKNOWN);
    }

    @Test
    void aHintWrittenWhileTheWallClockWasAheadIsOfUnknownAge() {
        ages.oldestAgeMillis(0, WALL_MILLIS, List.of());

        assertThat(
                        ages.oldestAgeMillis(
                                5_000 * MILLI,
                                WALL_MILLIS + 5_000,
                                hintsCreatedAt(WALL_MILLIS + 3_600_000)))
                .isEqualTo(HintAges.UNKNOWN);
    }

    @Test
    void afterTheWallClockJumpedNoAgeIsKnownUntilAllHintsAreGone() {
        ages.oldestAgeMillis(0, WALL_MILLIS, List.of());
        long hourBack = WALL_MILLIS - 3_600_000;

        assertThat(
                        ages.oldestAgeMillis(
                                5_000 * MILLI,
                                hourBack + 5_000,
                                hintsCreatedAt(WALL_MILLIS + 1_000)))
                .isEqualTo(HintAges.UNKNOWN);
        assertThat(
                        ages.oldestAgeMillis(
                                6_000 * MILLI,
                                WALL_MILLIS + 6_000,
                                hintsCreatedAt(WALL_MILLIS + 5_500)))
                .isEqualTo(HintAges.UNKNOWN);

        ages.oldestAgeMillis(7_000 * MILLI, hourBack + 7_000, List.of());
        assertThat(
                        ages.oldestAgeMillis(
                                8_000 * MILLI, hourBack + 8_000, hintsCreatedAt(hourBack + 7_000)))
                .isEqualTo(1_000 + HintAges.TOLERANCE_MILLIS);
    }
}
