package coterie.storage.core;

import coterie.storage.Change;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import java.util.List;
import java.util.function.Consumer;

/** The state of one update in a batch after the writer has processed it. */
sealed interface AppliedUpdate {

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
     * A cell update has read or changed cells, and is waiting for the sync.
     *
     * @param result the update's result
     */
    record AwaitingSync<A>(RegisterUpdateListener<A> listener, A result) implements AppliedUpdate {
        private void notifyListener() {
            listener.onDurable(result);
        }
    }

    /** Shows the record to whoever waits for the commit, and tells the others how they ended. */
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

    /** Tells those who do not wait for the commit how they ended, without showing anything. */
    static void notifyFinishedEarly(List<AppliedUpdate> batch) {
        forEach(
                batch,
                applied -> {
                    if (applied instanceof FinishedEarly finished) {
                        finished.notifyListener();
                    }
                });
    }

    /** Tells those who waited for the commit that what they changed is durable. */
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

    /** Tells those who waited for the commit that it failed. */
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

    /** Whether {@link #notifyApplied} has anything to tell its listener. */
    default boolean needsEarlyNotification() {
        return this instanceof FinishedEarly
                || (this instanceof AwaitingCommit awaiting
                        && awaiting.listener().needsOnApplied());
    }

    /** Whether anybody waits for the commit. */
    default boolean isWaitingForCommit() {
        return !(this instanceof FinishedEarly);
    }

    /** Whether it is not acknowledged before its sync, whatever the engine's durability. */
    default boolean needsSync() {
        return this instanceof AwaitingSync;
    }

    /** Calls each, whatever one of them throws; what the first threw is thrown in the end. */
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
