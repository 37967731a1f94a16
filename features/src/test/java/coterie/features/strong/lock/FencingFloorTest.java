package coterie.features.strong.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class FencingFloorTest {
    @Test
    void aClockThatIsBehindTheBackupStillSkipsLaterTokens() {
        long backupMillis = 1_800_000_000_000L;
        for (long floor : List.of(0L, backupMillis * 1_000, backupMillis * 2_000)) {
            assertThat(FencingFloor.at(0, floor, backupMillis))
                    .isGreaterThan(floor + 1_000_000_000);
        }
    }
}
