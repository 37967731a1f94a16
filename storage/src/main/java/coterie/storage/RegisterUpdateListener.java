package coterie.storage;

import java.util.function.Consumer;

/**
 * A callback that receives the outcome of a cell update exactly once. It runs on the shard's
 * mailbox, never inside {@link StorageEngine#updatePendingRepairs}.
 *
 * @param <A> the update's result type
 */
public interface RegisterUpdateListener<A> {

    /** Whether anybody still waits, see {@link UpdateListener#isCallerWaiting}. */
    default boolean isCallerWaiting() {
        return true;
    }

    /** All that the update saw and changed is on disk. */
    void onDurable(A result);

    /**
     * It was not taken, or its commit failed.
     *
     * @param outcome {@link UpdateOutcome.Rejected} if nothing was changed, or {@link
     *     UpdateOutcome.Failed} if the change may yet appear
     */
    void onFailed(UpdateOutcome outcome);

    /** One that waits in any case, and does not ask why an update failed. */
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
