package coterie.storage.core;

import coterie.storage.CellListener;
import coterie.storage.Change;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import java.util.List;
import java.util.function.Consumer;

/** The state of one update in a batch after the writer has processed it. */
sealed interface AppliedUpdate {

    /** The update has already finished, without changing anything. */
    record Ended(Consumer<UpdateOutcome> listener, UpdateOutcome outcome) implements AppliedUpdate {
        private void tell() {
            listener.accept(outcome);
        }
    }

    /**
     * The update is waiting for the commit.
     *
     * @param change the update's result
     */
    record Decided(UpdateListener listener, Change change) implements AppliedUpdate {}

    /**
     * A cell update has read or changed cells, and is waiting for the sync.
     *
     * @param answer the update's result
     */
    record Answered<A>(CellListener<A> listener, A answer) implements AppliedUpdate {
        private void tell() {
            listener.durable(answer);
        }
    }

    /** Shows the record to whoever waits for the commit, and tells the others how they ended. */
    static void show(List<AppliedUpdate> batch) {
        forEach(
                batch,
                applied -> {
                    switch (applied) {
                        case Ended ended -> ended.tell();
                        case Decided(var listener, var change) -> listener.merged(change);
                        case Answered<?> _ -> {}
                    }
                });
    }

    /** Tells those who do not wait for the commit how they ended, without showing anything. */
    static void tellEnded(List<AppliedUpdate> batch) {
        forEach(
                batch,
                applied -> {
                    if (applied instanceof Ended ended) {
                        ended.tell();
                    }
                });
    }

    /** Tells those who waited for the commit that what they changed is durable. */
    static void complete(List<AppliedUpdate> batch) {
        forEach(
                batch,
                applied -> {
                    switch (applied) {
                        case Ended _ -> {}
                        case Decided(var listener, var change) ->
                                listener.completed(new UpdateOutcome.Durable(change));
                        case Answered<?> answered -> answered.tell();
                    }
                });
    }

    /** Tells those who waited for the commit that it failed. */
    static void fail(List<AppliedUpdate> batch, UpdateOutcome outcome) {
        forEach(
                batch,
                applied -> {
                    switch (applied) {
                        case Ended _ -> {}
                        case Decided(var listener, var _) -> listener.completed(outcome);
                        case Answered<?>(var listener, var _) -> listener.failed(outcome);
                    }
                });
    }

    /** Whether {@link #show} has anything to tell its listener. */
    default boolean isToBeShown() {
        return this instanceof Ended
                || (this instanceof Decided decided && decided.listener().needsMerged());
    }

    /** Whether anybody waits for the commit. */
    default boolean waits() {
        return !(this instanceof Ended);
    }

    /** Whether it is not acknowledged before its sync, whatever the engine's durability. */
    default boolean needsSync() {
        return this instanceof Answered;
    }

    /** Calls each, whatever one of them throws; what the first threw is thrown in the end. */
    private static void forEach(List<AppliedUpdate> batch, Consumer<AppliedUpdate> call) {
        RuntimeException thrown = null;
        for (AppliedUpdate applied : batch) {
            try {
                call.accept(applied);
            } catch (RuntimeException e) {
                thrown = thrown == null ? e : thrown;
            }
        }
        if (thrown != null) {
            throw thrown;
        }
    }
}
