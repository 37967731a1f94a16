package coterie.storage;

import coterie.storage.update.UpdateOutcome;
import java.util.function.Consumer;

/**
 * A callback that receives the outcome of an update of register rows exactly once. It runs on the
 * shard's {@link Mailbox}, never inside the call that queues the update.
 *
 * @param <A> the update's result type
 */
public interface RegisterUpdateListener<A> {

    /**
     * Whether the caller is still waiting for the result; see {@code
     * UpdateListener.isCallerWaiting}.
     */
    default boolean isCallerWaiting() {
        return true;
    }

    /** Called when everything that the update read or wrote is on disk. */
    void onDurable(A result);

    /**
     * Called if the update was rejected or its commit failed.
     *
     * @param outcome {@link UpdateOutcome.Rejected} if nothing was changed, or {@link
     *     UpdateOutcome.Failed} if the change may still take effect
     */
    void onFailed(UpdateOutcome outcome);

    /** Creates a listener that never cancels its update, and ignores the cause of a failure. */
    static <A> RegisterUpdateListener<A> of(Consumer<A> onSuccess, Runnable onFailure) {
        return new RegisterUpdateListener<>() {
            @Override
            public void onDurable(A result) {
                onSuccess.accept(result);
            }

            @Override
            public void onFailed(UpdateOutcome outcome) {
                onFailure.run();
            }
        };
    }
}
