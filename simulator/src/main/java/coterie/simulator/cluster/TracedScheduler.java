package coterie.simulator.cluster;

import coterie.storage.testkit.VirtualTime;

/** The event queue of a cluster simulation, in which every task has a name and is traced. */
final class TracedScheduler {

    private final VirtualTime time = new VirtualTime();
    private final TraceHash trace;

    TracedScheduler(TraceHash trace) {
        this.trace = trace;
    }

    /** Schedules a task. */
    void after(long delayNanos, String name, Runnable task) {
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
    boolean step(long untilNanos) {
        return time.step(untilNanos);
    }

    /** Nanoseconds since the run began. */
    long now() {
        return time.nanos();
    }

    VirtualTime time() {
        return time;
    }

    /** Adds an event to the trace, at the current time. */
    void trace(String name, String details) {
        trace.record(now(), name, details);
    }

    void trace(String name, byte[] details) {
        trace.record(now(), name, details);
    }
}
