package coterie.replication.shard;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.NodeId;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * One request to one node, with a timeout of its own. Its outcome is always reported in a later
 * task.
 */
public final class Call extends Operation<Runnable> {

    private final NodeId peer;
    private Consumer<NoReply> onFailure = _ -> {};
    private boolean isHopeless;

    public Call(ShardContext shard, NodeId peer, long timeoutNanos) {
        super(shard, timeoutNanos, Runnable::run);
        this.peer = peer;
        this.isHopeless = !shard.canSendTo(peer);
    }

    /** Fails without a request if the peer is suspected or silent. */
    public Call ifInReach() {
        isHopeless |= !peer.equals(shard().self()) && !shard().isInReach(peer);
        return this;
    }

    /** Sends the request. Exactly one of the listeners is called. */
    public <R extends PeerReply> void send(
            LongFunction<? extends PeerRequest<R>> request,
            Consumer<R> onReply,
            Consumer<NoReply> onFailure) {
        this.onFailure = onFailure;
        armDeadline();
        if (isHopeless) {
            after(0, () -> fail(new NoReply(ReplicaState.UNREACHABLE, null)));
        } else {
            call(peer, request, reply -> finish(() -> onReply.accept(reply)), this::fail);
        }
    }

    @Override
    protected void expired() {
        fail(new NoReply(ReplicaState.TIMEOUT, null));
    }

    private void fail(NoReply failure) {
        if (failure.rejection() != null) {
            boolean _ = shard().isToCome(peer, failure.rejection());
        }
        finish(() -> onFailure.accept(failure));
    }
}
