package coterie.storage.core.memtable;

import coterie.storage.RegisterUpdateListener;
import coterie.storage.update.Change;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import java.util.List;
import java.util.function.Consumer;

/** The state of one update in a batch after the writer has processed it. */
public sealed interface AppliedUpdate {

    /** The update has already finished, without changing anything. */
    record FinishedEarly(Consumer<UpdateOutcome> listener, UpdateOutcome outcome)
            implements AppliedUpdate {
        private void notifyListener() {
            listener.accept(outcome);
        }
    }

    /**
     * The update is waiting for the commit.
     *
     * @param change the update's result
     */
    record AwaitingCommit(UpdateListener listener, Change change) implements AppliedUpdate {}

    /**
     * An update has read or changed register rows, and is waiting for the sync.
     *
     * @param result the update's result
     */
    record AwaitingSync<A>(RegisterUpdateListener<A> listener, A result) implements AppliedUpdate {
        private void notifyListener() {
            listener.onDurable(result);
        }
    }

    /**
     * Before the commit, passes each new record to its listener, and reports the outcomes of
     * updates that finished early.
     */
    static void notifyApplied(List<AppliedUpdate> batch) {
        forEach(
                batch,
                applied -> {
                    switch (applied) {
                        case FinishedEarly finished -> finished.notifyListener();
                        case AwaitingCommit(var listener, var change) -> listener.onApplied(change);
                        case AwaitingSync<?> _ -> {}
                    }
                });
    }

    /** Reports only the outcomes of updates that finished early, and exposes no new records. */
    static void notifyFinishedEarly(List<AppliedUpdate> batch) {
        forEach(
                batch,
                applied -> {
                    if (applied instanceof FinishedEarly finished) {
                        finished.notifyListener();
                    }
                });
    }

    /** Notifies the waiting listeners that their updates are durable. */
    static void complete(List<AppliedUpdate> batch) {
        forEach(
                batch,
                applied -> {
                    switch (applied) {
                        case FinishedEarly _ -> {}
                        case AwaitingCommit(var listener, var change) ->
                                listener.onCompleted(new UpdateOutcome.Durable(change));
                        case AwaitingSync<?> awaiting -> awaiting.notifyListener();
                    }
                });
    }

    /** Notifies the waiting listeners that the commit failed. */
    static void fail(List<AppliedUpdate> batch, UpdateOutcome outcome) {
        forEach(
                batch,
                applied -> {
                    switch (applied) {
                        case FinishedEarly _ -> {}
                        case AwaitingCommit(var listener, var _) -> listener.onCompleted(outcome);
                        case AwaitingSync<?>(var listener, var _) -> listener.onFailed(outcome);
                    }
                });
    }

    /** Whether this update's listener needs {@link #notifyApplied} to be called. */
    default boolean needsEarlyNotification() {
        return this instanceof FinishedEarly
                || (this instanceof AwaitingCommit awaiting
                        && awaiting.listener().needsOnApplied());
    }

    default boolean isWaitingForCommit() {
        return !(this instanceof FinishedEarly);
    }

    /**
     * Whether the update must be synced before it is acknowledged, regardless of the durability
     * setting.
     */
    default boolean needsSync() {
        return this instanceof AwaitingSync;
    }

    /**
     * Runs the action for every update even if some calls throw, and then rethrows the first
     * exception.
     */
    private static void forEach(List<AppliedUpdate> batch, Consumer<AppliedUpdate> action) {
        RuntimeException firstException = null;
        for (AppliedUpdate applied : batch) {
            try {
                action.accept(applied);
            } catch (RuntimeException e) {
                firstException = firstException == null ? e : firstException;
            }
        }
        if (firstException != null) {
            throw firstException;
        }
    }
}
