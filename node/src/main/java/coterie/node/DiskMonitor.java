package coterie.node;

import coterie.cluster.status.Health;
import coterie.storage.DiskProbe;
import java.util.function.Consumer;

/**
 * Judges this node's disk by periodic probes. It counts checks instead of time, so that a pause of
 * the process does not look like a disk fault.
 */
final class DiskMonitor {

    static final long CHECK_INTERVAL_NANOS = 500_000_000L;

    /**
     * A sync is slow if it takes this long, and {@link #SLOW_FACTOR} times as long as the peers'.
     */
    static final long SLOW_SYNC_NANOS = 100_000_000L;

    static final int SLOW_FACTOR = 4;

    /** A disk is slow or hung after this many bad checks in a row. */
    static final int CHECKS_UNTIL_FAULT = 3;

    /** A fault ends after this many better checks in a row. */
    static final int CHECKS_UNTIL_RECOVERY = 4;

    private final Consumer<Consumer<DiskProbe>> prober;
    private DiskProbe lastProbe = new DiskProbe(0, false);
    private Health health = Health.HEALTHY;
    private boolean isProbing;
    private int checksWithoutResult;
    private int slowChecks;
    private int betterChecks;

    DiskMonitor(Consumer<Consumer<DiskProbe>> prober) {
        this.prober = prober;
    }

    Health health() {
        return health;
    }

    /** The duration of the last probe, or of the current one if that is longer. */
    long syncNanos() {
        return Math.max(lastProbe.durationNanos(), checksWithoutResult * CHECK_INTERVAL_NANOS);
    }

    /**
     * @param peerSyncNanos how long a typical peer's disk takes for a sync
     */
    void check(long peerSyncNanos) {
        checksWithoutResult = isProbing ? checksWithoutResult + 1 : 0;
        boolean isSlow =
                syncNanos() >= SLOW_SYNC_NANOS && syncNanos() / SLOW_FACTOR >= peerSyncNanos;
        slowChecks = isSlow ? slowChecks + 1 : 0;
        Health observed = observedHealth();
        betterChecks = observed.compareTo(health) < 0 ? betterChecks + 1 : 0;
        if (betterChecks == 0 || betterChecks >= CHECKS_UNTIL_RECOVERY) {
            health = observed;
            betterChecks = 0;
        }
        if (!isProbing) {
            isProbing = true;
            prober.accept(probe -> {
                isProbing = false;
                lastProbe = probe;
            });
        }
    }

    private Health observedHealth() {
        if (lastProbe.hasFailed()) {
            return Health.DISK_FAILED;
        }
        if (checksWithoutResult >= CHECKS_UNTIL_FAULT) {
            return Health.DISK_HUNG;
        }
        // One slow sync suffices to prolong a fault.
        return slowChecks >= (health.isDiskFault() ? 1 : CHECKS_UNTIL_FAULT)
                ? Health.DISK_SLOW
                : Health.HEALTHY;
    }
}
