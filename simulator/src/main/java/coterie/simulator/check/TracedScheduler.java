package coterie.simulator.check;

import coterie.storage.testkit.VirtualTime;

/** The event queue of a cluster simulation, in which every task has a name and is traced. */
public final class TracedScheduler {

    private final VirtualTime time = new VirtualTime();
    private final TraceHash trace;

    public TracedScheduler(TraceHash trace) {
        this.trace = trace;
    }

    /** Schedules a task. */
    public void after(long delayNanos, String name, Runnable task) {
        time.schedule(
                delayNanos,
                () -> {
                    trace(name, "");
                    task.run();
                });
    }

    /**
     * Runs the next task that is due by the given time. If there is none, advances the clock to
     * that time and returns false.
     */
    public boolean step(long untilNanos) {
        return time.step(untilNanos);
    }

    /** Nanoseconds since the run began. */
    public long now() {
        return time.nanos();
    }

    public VirtualTime time() {
        return time;
    }

    /** Adds an event to the trace, at the current time. */
    public void trace(String name, String details) {
        trace.record(now(), name, details);
    }

    public void trace(String name, byte[] details) {
        trace.record(now(), name, details);
    }
}
