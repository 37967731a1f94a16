package coterie.simulator.cluster;

import coterie.ring.NodeId;
import coterie.simulator.check.TracedScheduler;
import coterie.storage.Mailbox;

/** A shard's mailbox in virtual time. It runs tasks one at a time, unless its process has died. */
final class SimulatedMailbox implements Mailbox {

    private final TracedScheduler scheduler;
    private final SimulatedProcess process;
    private final String name;
    private long busyUntilNanos;
    private long stalledUntilNanos;

    SimulatedMailbox(TracedScheduler scheduler, SimulatedProcess process, String name) {
        this.scheduler = scheduler;
        this.process = process;
        this.name = name;
    }

    @Override
    public void post(Runnable task) {
        busyUntilNanos = Math.max(busyUntilNanos, scheduler.now());
        scheduler.after(busyUntilNanos - scheduler.now(), name, () -> process.runIfAlive(task));
    }

    NodeId node() {
        return process.self();
    }

    /** Delays newly posted tasks by the given time, as a long garbage collection pause would. */
    void stall(long nanos) {
        busyUntilNanos = Math.max(busyUntilNanos, scheduler.now()) + nanos;
        stalledUntilNanos = busyUntilNanos;
    }

    /** When the last stall ends, or ended. */
    long stalledUntilNanos() {
        return stalledUntilNanos;
    }
}
