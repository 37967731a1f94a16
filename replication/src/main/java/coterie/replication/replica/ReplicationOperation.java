package coterie.replication.replica;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PendingCalls;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Merge;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.MapPatch;
import coterie.storage.version.SiblingsDelta;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The base class of operations that send a record to replicas and collect their durable
 * acknowledgements.
 */
public abstract class ReplicationOperation<T> extends Operation<T>
        implements PendingCalls.ReplyHandler<PeerReply.Stored> {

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
     * Called when a node has acknowledged or failed, unless the operation has ended.
     *
     * @param state {@link ReplicaState#OK} if the node has stored the record durably
     */
    protected abstract void onReplicaResult(NodeId node, ReplicaState state);

    protected final Key key() {
        return key;
    }

    /**
     * Sends the record to the target, or stores it if the target is this node. A fallback stores it
     * as a hint.
     */
    protected final void replicate(Target to, ReplicatedRecord record) {
        tracer().recordRequest(to, "store");
        if (to.node().equals(shard().self())) {
            storeLocally(to.fallbackFor(), record);
        } else if (!trySend(to.node(), id -> replicateRequest(id, to, record), this)) {
            onReplicaResult(to.node(), ReplicaState.UNREACHABLE);
        }
    }

    /**
     * Sends a delta to another primary, and then the full record if the primary cannot apply the
     * delta.
     */
    protected final void replicate(Target to, ReplicatedRecord record, SiblingsDelta delta) {
        replicatePart(
                to,
                record,
                id ->
                        new WriteRequest.ReplicateDelta(
                                id,
                                shard().epoch(),
                                key,
                                delta,
                                record.replicaCount(),
                                remainingMillis()));
    }

    /**
     * Sends a patch to another primary, and then the full record if the primary cannot apply it.
     */
    protected final void replicate(Target to, ReplicatedRecord record, MapPatch patch) {
        replicatePart(
                to,
                record,
                id ->
                        new WriteRequest.ReplicatePatch(
                                id,
                                shard().epoch(),
                                key,
                                patch,
                                record.replicaCount(),
                                remainingMillis()));
    }

    private void replicatePart(
            Target to,
            ReplicatedRecord record,
            LongFunction<PeerRequest<PeerReply.Stored>> request) {
        tracer().recordRequest(to, "store");
        call(
                to.node(),
                request,
                reply -> onReply(to.node(), reply),
                failure -> {
                    PeerReply.Refused rejection = failure.rejection();
                    if (rejection == null) {
                        onFailed(to.node(), failure.state());
                    } else if (rejection.reason() == PeerReply.Reason.UNSUPPORTED) {
                        replicate(to, record);
                    } else {
                        onRejected(to.node(), rejection);
                    }
                });
    }

    private void storeLocally(@Nullable NodeId hintFor, ReplicatedRecord record) {
        if (hintFor == null) {
            shard().engine().update(key, new Merge(record, false), new LocalStoreListener());
        } else {
            StoreHint hint = new StoreHint(record, true);
            shard().engine().update(new Slot.Hint(hintFor, key), hint, new LocalStoreListener());
        }
    }

    private WriteRequest.Replicate replicateRequest(long id, Target to, ReplicatedRecord record) {
        return new WriteRequest.Replicate(
                id, shard().epoch(), key, record, to.fallbackFor(), remainingMillis());
    }

    private final class LocalStoreListener implements UpdateListener {
        @Override
        public boolean isCallerWaiting() {
            return !hasEnded();
        }

        @Override
        public void onCompleted(UpdateOutcome outcome) {
            if (hasEnded()) {
                return;
            }
            boolean isStored = outcome instanceof UpdateOutcome.Durable;
            onReplicaResult(
                    shard().self(),
                    isStored ? ReplicaState.OK : PeerReply.Reason.of(outcome).toReplicaState());
        }
    }

    @Override
    public final void onReply(NodeId from, PeerReply.Stored reply) {
        onReplicaResult(from, ReplicaState.OK);
    }

    /**
     * A rejection by a peer with a newer ring is not a failure: {@link Operation#onRingChanged}
     * follows once that ring is fetched.
     */
    @Override
    public final void onRejected(NodeId from, PeerReply.Refused rejection) {
        if (!shard().fetchRingIfNewer(from, rejection)) {
            onFailed(from, rejection.reason().toReplicaState());
        }
    }

    @Override
    public final void onFailed(NodeId to, ReplicaState state) {
        onReplicaResult(to, state);
    }
}
