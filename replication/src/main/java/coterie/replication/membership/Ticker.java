package coterie.replication.membership;

import coterie.replication.shard.Environment;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a task periodically, with a short interval while work is pending and a long one otherwise.
 */
final class Ticker {

    private final Environment environment;
    private final long busyNanos;
    private final long restingNanos;
    private final BooleanSupplier isAtRest;
    private final Runnable task;
    private Environment.@Nullable Timer resting;

    Ticker(
            Environment environment,
            long busyNanos,
            long restingNanos,
            BooleanSupplier isAtRest,
            Runnable task) {
        this.environment = environment;
        this.busyNanos = busyNanos;
        this.restingNanos = restingNanos;
        this.isAtRest = isAtRest;
        this.task = task;
    }

    /** Runs the task now, and from now on. */
    void tick() {
        resting = null;
        task.run();
        if (isAtRest.getAsBoolean()) {
            resting = environment.onBeat(restingNanos, this::tick);
        } else {
            environment.after(busyNanos, this::tick);
        }
    }

    /** Something has happened: if that ends the rest, the next tick comes soon. */
    void stir() {
        Environment.Timer timer = resting;
        if (timer != null && !isAtRest.getAsBoolean()) {
            timer.cancel();
            resting = null;
            environment.after(busyNanos, this::tick);
        }
    }
}
