package coterie.cluster.environment;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Repeats a turn of background work, with a pause before each, for as long as it is needed. It then
 * has no timer until it is woken. Used on one mailbox.
 */
public final class RepeatingTask {

    private final Environment environment;
    private final long pauseNanos;
    private final BooleanSupplier isNeeded;
    private final Consumer<Runnable> turn;
    private boolean isActive;

    /**
     * @param turn runs its argument once it has ended
     */
    public RepeatingTask(
            Environment environment,
            long pauseNanos,
            BooleanSupplier isNeeded,
            Consumer<Runnable> turn) {
        this.environment = environment;
        this.pauseNanos = pauseNanos;
        this.isNeeded = isNeeded;
        this.turn = turn;
    }

    /** Call this when the work may have become needed. Turns never overlap. */
    public void wake() {
        if (!isActive && isNeeded.getAsBoolean()) {
            isActive = true;
            environment.schedule(pauseNanos, () -> turn.accept(this::onTurnEnded));
        }
    }

    private void onTurnEnded() {
        isActive = false;
        wake();
    }
}
