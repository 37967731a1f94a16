package coterie.cluster.environment;

/**
 * Notices that a shard has not run for a while, for example because its process was stopped. What
 * the node reads afterwards may be as old as the pause: senders may have given up, and the silence
 * of others was no sign of their failure.
 */
public final class PauseDetector {

    /**
     * The interval of a timer that also runs on an idle shard, so that only a pause leaves a gap.
     */
    static final long TICK_NANOS = 500_000_000L;

    /** A longer gap between ticks is a pause. The clients leave a silent node after a second. */
    static final long PAUSE_NANOS = 900_000_000L;

    /** The time that a node gets to read what has arrived during a pause. */
    static final long BACKLOG_NANOS = 5_000_000_000L;

    private final Environment environment;
    private final EventListener events;
    private volatile boolean isStarted;
    private volatile long lastTickNanos;
    private volatile long backlogEndNanos;
    private long pauseCount;

    public PauseDetector(Environment environment, EventListener events) {
        this.environment = environment;
        this.events = events;
    }

    public void start() {
        lastTickNanos = environment.nanos();
        backlogEndNanos = lastTickNanos;
        isStarted = true;
        tick();
    }

    private void tick() {
        observe();
        environment.scheduleAligned(TICK_NANOS, this::tick);
    }

    private void observe() {
        long now = environment.nanos();
        if (isStarted && now - lastTickNanos >= PAUSE_NANOS) {
            pauseCount++;
            backlogEndNanos = now + BACKLOG_NANOS;
            events.recordEvent(Event.SHARD_PAUSED);
        }
        lastTickNanos = now;
    }

    /** The number of pauses so far, including one that has only just ended. */
    public long pauseCount() {
        observe();
        return pauseCount;
    }

    /** Whether input that is read now may have waited through a pause. Thread-safe. */
    public boolean mayHaveBacklog(long now) {
        return isStarted && (now - lastTickNanos >= PAUSE_NANOS || now - backlogEndNanos < 0);
    }
}
