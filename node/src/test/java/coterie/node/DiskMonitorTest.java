package coterie.node;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.status.Health;
import coterie.storage.DiskProbe;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DiskMonitorTest {

    private static final long MILLI = 1_000_000;

    private final Deque<Consumer<DiskProbe>> pendingProbes = new ArrayDeque<>();
    private final DiskMonitor monitor = new DiskMonitor(pendingProbes::add);

    @BeforeEach
    void startFirstProbe() {
        monitor.check(0);
    }

    private Health afterProbes(int count, long millis, long peerMillis) {
        for (int i = 0; i < count; i++) {
            pendingProbes.remove().accept(new DiskProbe(millis * MILLI, false));
            monitor.check(peerMillis * MILLI);
        }
        return monitor.health();
    }

    @Test
    void aDiskIsSlowAfterThreeSlowSyncsAndRecoversAfterFourFastOnes() {
        assertThat(afterProbes(2, 400, 1)).isEqualTo(Health.HEALTHY);
        assertThat(afterProbes(1, 400, 1)).isEqualTo(Health.DISK_SLOW);
        assertThat(afterProbes(3, 1, 1)).isEqualTo(Health.DISK_SLOW);
        assertThat(afterProbes(1, 400, 1)).isEqualTo(Health.DISK_SLOW);
        assertThat(afterProbes(3, 1, 1)).isEqualTo(Health.DISK_SLOW);
        assertThat(afterProbes(1, 1, 1)).isEqualTo(Health.HEALTHY);
    }

    @Test
    void aDiskIsSlowOnlyInComparisonAndAboveTheThreshold() {
        assertThat(afterProbes(10, 400, 101)).isEqualTo(Health.HEALTHY);
        assertThat(afterProbes(10, 99, 0)).isEqualTo(Health.HEALTHY);
    }

    @Test
    void aPauseOfTheProcessIsNoDiskFault() {
        monitor.check(0);
        assertThat(afterProbes(1, 20_000, 1)).isEqualTo(Health.HEALTHY);
        assertThat(afterProbes(1, 1, 1)).isEqualTo(Health.HEALTHY);
    }

    @Test
    void aHungDiskGetsNoFurtherProbeAndReturnsByItself() {
        for (int i = 0; i < DiskMonitor.CHECKS_UNTIL_FAULT; i++) {
            monitor.check(0);
        }
        assertThat(monitor.health()).isEqualTo(Health.DISK_HUNG);
        assertThat(pendingProbes).hasSize(1);
        assertThat(afterProbes(DiskMonitor.CHECKS_UNTIL_RECOVERY, 1, 1)).isEqualTo(Health.HEALTHY);
    }

    @Test
    void oneErrorIsAFailure() {
        pendingProbes.remove().accept(new DiskProbe(MILLI, true));
        monitor.check(0);
        assertThat(monitor.health()).isEqualTo(Health.DISK_FAILED);
    }
}
