package coterie.replication.shard;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.RequestTrace;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.Merge;
import coterie.storage.SharedRecord;
import coterie.storage.Slot;
import coterie.storage.StoreHint;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.version.SiblingsDelta;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The base class of operations that send a record to replicas and collect their durable
 * acknowledgements.
 */
public abstract class ReplicationOperation<T> extends Operation<T>
        implements PendingCalls.Asker<PeerReply.Stored> {

    private final Key key;

    protected ReplicationOperation(
            ShardContext shard, Key key, long timeoutNanos, Consumer<T> listener) {
        this(shard, key, timeoutNanos, null, listener);
    }

    protected ReplicationOperation(
            ShardContext shard,
            Key key,
            long timeoutNanos,
            @Nullable RequestTrace trace,
            Consumer<T> listener) {
        super(shard, timeoutNanos, trace, listener);
        this.key = key;
    }

    /**
     * A node has answered, or will not. Not called any more once the operation has ended.
     *
     * @param state {@link ReplicaState#OK} where the node holds the siblings durably
     */
    protected abstract void heard(NodeId node, ReplicaState state);

    protected final Key key() {
        return key;
    }

    /** Sends the record to a replica, or stores them here; as a hint where it stands in for one. */
    protected final void replicate(Target to, SharedRecord record) {
        tracer().asked(to, "store");
        if (to.node().equals(shard().self())) {
            store(to.standsInFor(), record);
        } else if (!ask(to.node(), id -> replicateRequest(id, to, record), this)) {
            heard(to.node(), ReplicaState.UNREACHABLE);
        }
    }

    /** Sends a delta of the record to another primary, and the record if that does not suffice. */
    protected final void replicate(Target to, SharedRecord record, SiblingsDelta delta) {
        tracer().asked(to, "store");
        call(
                to.node(),
                id ->
                        new WriteRequest.ReplicateDelta(
                                id,
                                shard().epoch(),
                                key,
                                delta,
                                record.copies(),
                                remainingMillis()),
                reply -> answered(to.node(), reply),
                failure -> {
                    PeerReply.Refused rejection = failure.rejection();
                    if (rejection == null) {
                        failed(to.node(), failure.state());
                    } else if (rejection.reason() == PeerReply.Reason.UNSUPPORTED) {
                        replicate(to, record);
                    } else {
                        rejected(to.node(), rejection);
                    }
                });
    }

    private void store(@Nullable NodeId hintFor, SharedRecord record) {
        if (hintFor == null) {
            shard().engine().update(key, new Merge(record, false), new Here());
        } else {
            StoreHint hint = new StoreHint(record, true);
            shard().engine().update(new Slot.Hint(hintFor, key), hint, new Here());
        }
    }

    private WriteRequest.Replicate replicateRequest(long id, Target to, SharedRecord record) {
        return new WriteRequest.Replicate(
                id, shard().epoch(), key, record, to.standsInFor(), remainingMillis());
    }

    private final class Here implements UpdateListener {
        @Override
        public boolean isStillWanted() {
            return !hasEnded();
        }

        @Override
        public void completed(UpdateOutcome outcome) {
            if (hasEnded()) {
                return;
            }
            boolean isHeld = outcome instanceof UpdateOutcome.Durable;
            heard(shard().self(), isHeld ? ReplicaState.OK : PeerReply.Reason.of(outcome).state());
        }
    }

    @Override
    public final void answered(NodeId from, PeerReply.Stored reply) {
        heard(from, ReplicaState.OK);
    }

    /** Where it was rejected for a ring that is still to come, {@link #ringChanged} sees to it. */
    @Override
    public final void rejected(NodeId from, PeerReply.Refused rejected) {
        if (!shard().isToCome(from, rejected)) {
            failed(from, rejected.reason().state());
        }
    }

    @Override
    public final void failed(NodeId to, ReplicaState state) {
        heard(to, state);
    }
}
