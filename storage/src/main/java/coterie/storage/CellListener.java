package coterie.storage;

import java.util.function.Consumer;

/**
 * A callback that receives the outcome of a cell update exactly once. It runs on the shard's
 * mailbox, never inside {@link StorageEngine#change}.
 *
 * @param <A> the update's result type
 */
public interface CellListener<A> {

    /** Whether anybody still waits, see {@link UpdateListener#isStillWanted}. */
    default boolean isStillWanted() {
        return true;
    }

    /** All that the update saw and changed is on disk. */
    void durable(A answer);

    /**
     * It was not taken, or its commit failed.
     *
     * @param outcome {@link UpdateOutcome.Rejected} if nothing was changed, or {@link
     *     UpdateOutcome.Failed} if the change may yet appear
     */
    void failed(UpdateOutcome outcome);

    /** One that waits in any case, and does not ask why an update failed. */
    static <A> CellListener<A> of(Consumer<A> durable, Runnable failed) {
        return new CellListener<>() {
            @Override
            public void durable(A answer) {
                durable.accept(answer);
            }

            @Override
            public void failed(UpdateOutcome outcome) {
                failed.run();
            }
        };
    }
}
