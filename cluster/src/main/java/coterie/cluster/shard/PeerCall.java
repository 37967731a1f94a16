package coterie.cluster.shard;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.ring.NodeId;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * One request to one node, with a timeout of its own. Its outcome is always reported in a later
 * task.
 */
public final class PeerCall extends Operation<Runnable> {

    private final NodeId peer;
    private Consumer<CallFailure> onFailure = _ -> {};
    private boolean isUnreachable;

    public PeerCall(ShardContext shard, NodeId peer, long timeoutNanos) {
        super(shard, timeoutNanos, Runnable::run);
        this.peer = peer;
        this.isUnreachable = !shard.canSendTo(peer);
    }

    /** Makes the call fail without sending if the peer is unreachable or has stopped replying. */
    public PeerCall onlyIfResponsive() {
        isUnreachable |= !peer.equals(shard().self()) && !shard().isResponsive(peer);
        return this;
    }

    /** Makes the call fail without sending if the peer is unreachable. Its disk does not matter. */
    public PeerCall onlyIfReachable() {
        isUnreachable |= !peer.equals(shard().self()) && !shard().isReachable(peer);
        return this;
    }

    /** Sends the request. Exactly one of the listeners is called. */
    public <R extends PeerReply> void send(
            LongFunction<? extends PeerRequest<R>> request,
            Consumer<R> onReply,
            Consumer<CallFailure> onFailure) {
        this.onFailure = onFailure;
        armDeadline();
        if (isUnreachable) {
            schedule(0, () -> fail(new CallFailure(ReplicaState.UNREACHABLE, null)));
        } else {
            call(peer, request, reply -> finish(() -> onReply.accept(reply)), this::fail);
        }
    }

    @Override
    protected void onDeadline() {
        fail(new CallFailure(ReplicaState.TIMEOUT, null));
    }

    private void fail(CallFailure failure) {
        if (failure.rejection() != null) {
            boolean _ = shard().fetchRingIfNewer(peer, failure.rejection());
        }
        finish(() -> onFailure.accept(failure));
    }
}
