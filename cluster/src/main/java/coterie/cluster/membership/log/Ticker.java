package coterie.cluster.membership.log;

import coterie.cluster.environment.Environment;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a task periodically, with a short interval while work is pending and a long one otherwise.
 */
public final class Ticker {

    private final Environment environment;
    private final long busyIntervalNanos;
    private final long idleIntervalNanos;
    private final BooleanSupplier isIdle;
    private final Runnable task;
    private Environment.@Nullable Timer idleTimer;

    public Ticker(
            Environment environment,
            long busyIntervalNanos,
            long idleIntervalNanos,
            BooleanSupplier isIdle,
            Runnable task) {
        this.environment = environment;
        this.busyIntervalNanos = busyIntervalNanos;
        this.idleIntervalNanos = idleIntervalNanos;
        this.isIdle = isIdle;
        this.task = task;
    }

    /** Runs the task now, and schedules its next run. */
    public void tick() {
        idleTimer = null;
        task.run();
        if (isIdle.getAsBoolean()) {
            idleTimer = environment.scheduleAligned(idleIntervalNanos, this::tick);
        } else {
            environment.schedule(busyIntervalNanos, this::tick);
        }
    }

    /** Switches to the short interval if work has become pending. */
    public void wakeIfBusy() {
        Environment.Timer timer = idleTimer;
        if (timer != null && !isIdle.getAsBoolean()) {
            timer.cancel();
            idleTimer = null;
            environment.schedule(busyIntervalNanos, this::tick);
        }
    }
}
