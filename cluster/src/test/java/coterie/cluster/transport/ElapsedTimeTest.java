package coterie.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class ElapsedTimeTest {

    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    /** The time since boot according to the kernel, including time spent suspended. */
    private static long uptimeNanos() throws IOException {
        String uptime = Files.readString(Path.of("/proc/uptime"));
        double seconds = Double.parseDouble(uptime.substring(0, uptime.indexOf(' ')));
        return (long) (seconds * NANOS_PER_SECOND);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void matchesKernelUptime() throws IOException {
        long before = uptimeNanos();
        long elapsed = ElapsedTime.nanos();
        long after = uptimeNanos();

        assertThat(elapsed).isBetween(before - NANOS_PER_SECOND, after + NANOS_PER_SECOND);
    }

    @Test
    void isMonotonic() {
        long last = ElapsedTime.nanos();
        for (int i = 0; i < 10_000; i++) {
            long now = ElapsedTime.nanos();
            assertThat(now).isGreaterThanOrEqualTo(last);
            last = now;
        }
    }

    @Test
    void clockIdDependsOnTheOperatingSystem() {
        assertThat(ElapsedTime.clockIdOf("Linux")).isEqualTo(7);
        assertThat(ElapsedTime.clockIdOf("Mac OS X")).isEqualTo(4);
        assertThat(ElapsedTime.clockIdOf("Windows 11")).isNegative();
    }
}
