package coterie.replication.shard;

import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.Change;
import coterie.storage.Merge;
import coterie.storage.SharedRecord;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import java.util.function.Consumer;

/**
 * The base class of operations that deliver records to replicas, including the local one: hints,
 * handed-over records and fetched records.
 *
 * <p>Many records are in flight at once. Each acknowledgement says how long to pause before the
 * next, so the receiver sets the pace.
 */
public abstract class DeliveryOperation<T> extends Operation<T> {

    /** The most records in progress. */
    public static final int WINDOW = 128;

    private static final UpdateOutcome OVERLOADED =
            new UpdateOutcome.Rejected(UpdateOutcome.Cause.OVERLOADED);

    private final SendWindow inProgress = new SendWindow(WINDOW);
    private boolean isPausing;
    private int changedHere;

    protected DeliveryOperation(ShardContext shard, long timeoutNanos, Consumer<T> listener) {
        super(shard, timeoutNanos, listener);
    }

    /**
     * Brings what there is, as long as it {@link #hasRoom}. Called whenever something has ended, or
     * a pause has.
     */
    protected abstract void proceed();

    /** How many records told this node something new. */
    public final int changedHere() {
        return changedHere;
    }

    /** Whether another record may be brought now. */
    protected final boolean hasRoom() {
        return !hasEnded() && !isPausing && !isFull();
    }

    /** Whether as much is in progress as may be. */
    protected final boolean isFull() {
        return inProgress.isFull();
    }

    /** Whether nothing is in progress, and no pause either. */
    protected final boolean isIdle() {
        return !isPausing && inProgress.isEmpty();
    }

    /**
     * Counts something as in progress until what is returned hears of its end.
     *
     * @param bytes of the record that it moves, if any
     * @param ended is told whether it went well, unless the operation has ended before
     */
    protected final Consumer<Boolean> begin(long bytes, Consumer<Boolean> ended) {
        inProgress.add(bytes);
        return well -> {
            if (!hasEnded()) {
                inProgress.remove(bytes);
                ended.accept(well);
            }
            if (!hasEnded()) {
                proceed();
            }
        };
    }

    /**
     * Brings a record to a node.
     *
     * @param ended is told whether the node holds it durably
     */
    protected final void bring(NodeId to, Key key, SharedRecord record, Consumer<Boolean> ended) {
        Consumer<Boolean> told = begin(record.siblings().sizeBytes(), ended);
        if (to.equals(shard().self())) {
            merge(key, record, told);
        } else {
            Consumer<PeerReply.Delivered> delivered =
                    reply -> {
                        pause(reply.pauseMillis() * 1_000_000L);
                        told.accept(true);
                    };
            call(
                    to,
                    id ->
                            new WriteRequest.Deliver(
                                    id, shard().epoch(), key, record, remainingMillis()),
                    delivered,
                    _ -> told.accept(false));
        }
    }

    private void merge(Key key, SharedRecord record, Consumer<Boolean> told) {
        shard().engine()
                .update(
                        key,
                        new Merge(record, false),
                        new UpdateListener() {
                            @Override
                            public boolean isStillWanted() {
                                return !hasEnded();
                            }

                            @Override
                            public void completed(UpdateOutcome outcome) {
                                if (outcome.equals(OVERLOADED)) {
                                    after(OVERLOAD_PAUSE_NANOS, () -> merge(key, record, told));
                                } else {
                                    if (outcome instanceof UpdateOutcome.Durable(Change.Store _)) {
                                        changedHere++;
                                    }
                                    told.accept(outcome instanceof UpdateOutcome.Durable);
                                }
                            }
                        });
    }

    /** Brings nothing more for so long. */
    protected void pause(long nanos) {
        if (nanos > 0 && !isPausing) {
            isPausing = true;
            after(
                    nanos,
                    () -> {
                        isPausing = false;
                        proceed();
                    });
        }
    }
}
