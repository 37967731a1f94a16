package coterie.features.strong.lock;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * The clock, timers, randomness and strong keys that locks use. Timers fire and outcomes arrive on
 * one thread.
 */
public interface LockPort {

    /** A monotonic clock in nanoseconds from an arbitrary origin. */
    long nanos();

    RandomGenerator random();

    /** Runs the task once after the delay. */
    void schedule(long delayNanos, Runnable task);

    /** Reads or changes a strong key; see {@link coterie.cluster.api.StrongKeys#execute}. */
    void execute(StrongRequest request, Consumer<StrongOutcome> listener);

    /** New fencing tokens must exceed this; see {@link FencingFloor}. */
    default long fencingFloor() {
        return 0;
    }

    /** Whether the floor is about to be raised, so that no token may be issued yet. */
    default boolean hasProvisionalFencingFloor() {
        return false;
    }
}
