package coterie.replication.replica;

import coterie.cluster.shard.Operation;
import coterie.cluster.shard.RecordMemoryUsage;
import coterie.cluster.shard.SendWindow;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.memory.HeapCost;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Change;
import coterie.storage.update.Merge;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import java.util.function.Consumer;

/**
 * The base class of operations that deliver records to replicas, including the local one: hints,
 * handed-over records and fetched records.
 *
 * <p>Many records are in flight at once. Each acknowledgement says how long to pause before the
 * next, so the receiver sets the pace.
 */
public abstract class DeliveryOperation<T> extends Operation<T> {

    public static final int MAX_IN_FLIGHT = 128;

    private static final UpdateOutcome OVERLOADED =
            new UpdateOutcome.Rejected(UpdateOutcome.Cause.OVERLOADED);

    private final SendWindow window;
    private boolean isPaused;
    private int locallyChangedRecords;

    protected DeliveryOperation(ShardContext shard, long timeoutNanos, Consumer<T> listener) {
        this(shard, new SendWindow(MAX_IN_FLIGHT), timeoutNanos, listener);
    }

    protected DeliveryOperation(
            ShardContext shard, SendWindow window, long timeoutNanos, Consumer<T> listener) {
        super(shard, timeoutNanos, listener);
        this.window = window;
    }

    /**
     * Delivers waiting records while {@link #canSendMore} is true. Called whenever a delivery or a
     * pause ends.
     */
    protected abstract void sendMoreOrFinish();

    /** The number of delivered records that changed local storage. */
    public final int locallyChangedRecords() {
        return locallyChangedRecords;
    }

    protected final boolean canSendMore() {
        return !hasEnded() && !isPaused && !isSendWindowFull();
    }

    protected final boolean isSendWindowFull() {
        return window.isFull();
    }

    /** Whether nothing is in flight and the operation is not paused. */
    protected final boolean isIdle() {
        return !isPaused && window.isEmpty();
    }

    /**
     * Counts a task in the send window until the returned callback is called.
     *
     * @param bytes the size of the task's record, or 0 if it has none
     * @param onResult receives whether the task succeeded, unless the operation has already ended
     */
    protected final Consumer<Boolean> trackInFlight(long bytes, Consumer<Boolean> onResult) {
        window.acquire(bytes);
        long heapBytes = bytes < RecordMemoryUsage.MIN_COUNTED_BYTES ? 0 : HeapCost.ofArray(bytes);
        adjustReservation(heapBytes);
        return succeeded -> {
            if (!hasEnded()) {
                window.release(bytes);
                adjustReservation(-heapBytes);
                onResult.accept(succeeded);
            }
            if (!hasEnded()) {
                sendMoreOrFinish();
            }
        };
    }

    /**
     * Sends the record to one node.
     *
     * @param onResult receives whether the node has stored the record durably
     */
    protected final void deliverRecord(
            NodeId to, Key key, ReplicatedRecord record, Consumer<Boolean> onResult) {
        Consumer<Boolean> completion = trackInFlight(record.siblings().sizeBytes(), onResult);
        if (to.equals(shard().self())) {
            mergeLocally(key, record, completion);
        } else {
            Consumer<WriteRequest.HintDelivered> onDelivered =
                    reply -> {
                        pause(reply.pauseMillis() * 1_000_000L);
                        completion.accept(true);
                    };
            call(
                    to,
                    id ->
                            new WriteRequest.DeliverHint(
                                    id, shard().epoch(), key, record, remainingMillis()),
                    onDelivered,
                    _ -> completion.accept(false));
        }
    }

    private void mergeLocally(Key key, ReplicatedRecord record, Consumer<Boolean> completion) {
        shard().engine()
                .update(
                        key,
                        new Merge(record, false),
                        new UpdateListener() {
                            @Override
                            public boolean isCallerWaiting() {
                                return !hasEnded();
                            }

                            @Override
                            public void onCompleted(UpdateOutcome outcome) {
                                if (outcome.equals(OVERLOADED)) {
                                    schedule(
                                            OVERLOAD_PAUSE_NANOS,
                                            () -> mergeLocally(key, record, completion));
                                } else {
                                    if (outcome instanceof UpdateOutcome.Durable(Change.Store _)) {
                                        locallyChangedRecords++;
                                    }
                                    completion.accept(outcome instanceof UpdateOutcome.Durable);
                                }
                            }
                        });
    }

    /** Suspends further deliveries for this time, unless they are already paused. */
    protected void pause(long nanos) {
        if (nanos > 0 && !isPaused) {
            isPaused = true;
            schedule(
                    nanos,
                    () -> {
                        isPaused = false;
                        sendMoreOrFinish();
                    });
        }
    }
}
