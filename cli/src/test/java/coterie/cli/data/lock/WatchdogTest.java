package coterie.cli.data.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * The {@code coterie lock} process can be killed or suspended before it has sent its command's
 * process id to the watchdog.
 */
@EnabledOnOs(OS.LINUX)
class WatchdogTest {

    private static final int ENDED_BY_SIGKILL = 128 + 9;

    @Test
    void startingCommandIsKilledWhenLockProcessExits() throws Exception {
        ProcessBuilder builder = new ProcessBuilder("cat");
        Process command;
        try (Watchdog watchdog = Watchdog.start()) {
            watchdog.armBeforeStart(builder, Duration.ofHours(1));
            command = builder.start();
        }

        assertThat(command.waitFor()).isEqualTo(ENDED_BY_SIGKILL);
    }

    @Test
    void watchdogTimeoutKillsOnlyItsOwnStartingCommand() throws Exception {
        ProcessBuilder builder = new ProcessBuilder("cat");
        ProcessBuilder otherBuilder = new ProcessBuilder("cat");
        try (Watchdog watchdog = Watchdog.start();
                Watchdog otherWatchdog = Watchdog.start()) {
            otherWatchdog.armBeforeStart(otherBuilder, Duration.ofHours(1));
            Process other = otherBuilder.start();
            watchdog.armBeforeStart(builder, Duration.ofHours(1));
            Process command = builder.start();
            watchdog.armBeforeStart(builder, Duration.ofMillis(1));

            assertThat(command.waitFor()).isEqualTo(ENDED_BY_SIGKILL);
            assertThat(other.isAlive()).isTrue();
        }
    }
}
