package coterie.storage.testkit;

import java.util.ArrayList;
import java.util.List;

/**
 * The hardware under a {@link SimulatedDisk}, which can be slow, hang or fail. Only writes are
 * affected, as if all reads hit the page cache.
 */
public final class SimulatedDevice {

    private final List<Runnable> blockedWrites = new ArrayList<>();
    private long extraSyncNanos;
    private boolean isHung;
    private boolean hasFailed;

    SimulatedDevice() {}

    /** Adds this delay to every sync that begins from now on. */
    public void slowDown(long nanos) {
        extraSyncNanos = nanos;
    }

    /** No sync returns until the faults are cleared, not even one that is in progress. */
    public void hang() {
        isHung = true;
    }

    /** Every write to the log fails with an I/O error until the faults are cleared. */
    public void fail() {
        hasFailed = true;
    }

    public long extraSyncNanos() {
        return extraSyncNanos;
    }

    public boolean isHung() {
        return isHung;
    }

    public boolean hasFailed() {
        return hasFailed;
    }

    /** Runs the task when the faults are next cleared. */
    public void onRecovery(Runnable task) {
        blockedWrites.add(task);
    }

    void clearFaults() {
        extraSyncNanos = 0;
        isHung = false;
        hasFailed = false;
        List<Runnable> released = List.copyOf(blockedWrites);
        blockedWrites.clear();
        released.forEach(Runnable::run);
    }
}
