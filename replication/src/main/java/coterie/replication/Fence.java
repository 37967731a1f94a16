package coterie.replication;

import coterie.replication.message.Reply;
import coterie.replication.message.Reply.Reason;
import coterie.replication.message.Request;
import coterie.replication.request.Coordinator;
import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;

/**
 * Which requests a replica serves that come from nodes of another epoch.
 *
 * <p>Rings of neighbouring epochs get on with each other: every quorum of reads of the one meets
 * every quorum of writes of the other. Further apart they need not, so a request that is older by
 * more is refused, and whoever is refused fetches the ring and asks again by that. A request that
 * is newer says that this node is behind: it fetches the ring, and the request waits for it unless
 * it is for a neighbour. Two replicas are compared by the same ring alone; they see to that
 * themselves.
 */
final class Fence {

    /** The most requests that wait for a newer ring; more are refused. */
    static final int MAX_WAITING = 1_024;

    /** After which nobody waits for the answer to a request that has waited here. */
    static final long PATIENCE_NANOS = 5_000_000_000L;

    private final ShardContext shard;
    private final Coordinator coordinator;
    private final BiConsumer<NodeId, Request<?>> server;
    private Deque<Waiting> waiting = new ArrayDeque<>(0);

    /**
     * @param coordinator of the writes that others forward
     * @param server serves the requests that are let in
     */
    Fence(ShardContext shard, Coordinator coordinator, BiConsumer<NodeId, Request<?>> server) {
        this.shard = shard;
        this.coordinator = coordinator;
        this.server = server;
    }

    private record Waiting(NodeId from, Request<?> request, long sinceNanos) {}

    /** Serves the request, now or later, or refuses it. */
    void admit(NodeId from, Request<?> request) {
        Epoch own = shard.epoch();
        long ahead = request.epoch().value() - own.value();
        if (ahead == 0 || request.acceptsAnyEpoch() || isDuplicate(from, request)) {
            serve(from, request, ahead);
        } else if (ahead < -1) {
            refuse(from, request, Reason.OTHER_EPOCH);
        } else if (ahead < 0 || (ahead == 1 && isForReplica(request))) {
            serve(from, request, ahead);
        } else {
            park(from, request);
        }
    }

    /** Whose answer stands already, by whatever ring it was given. */
    private boolean isDuplicate(NodeId from, Request<?> request) {
        return request instanceof Request.ForwardWrite write && coordinator.remembers(from, write);
    }

    private void serve(NodeId from, Request<?> request, long ahead) {
        if (ahead > 0) {
            shard.fetchRing(from);
        }
        server.accept(from, request);
    }

    private void park(NodeId from, Request<?> request) {
        shard.fetchRing(from);
        long now = shard.environment().nanos();
        while (!waiting.isEmpty() && now - waiting.getFirst().sinceNanos() > PATIENCE_NANOS) {
            waiting.removeFirst();
        }
        if (waiting.size() >= MAX_WAITING) {
            refuse(from, request, Reason.OVERLOADED);
        } else {
            waiting.add(new Waiting(from, request, now));
        }
    }

    private void refuse(NodeId from, Request<?> request, Reason reason) {
        shard.happened(Event.OTHER_EPOCH_REFUSED);
        if (request instanceof Request.ForwardWrite write) {
            coordinator.refuseForwarded(from, write, reason);
        } else {
            shard.reply(from, new Reply.Refused(request.id(), shard.epoch(), reason));
        }
    }

    /** Serves those that have waited for this ring. */
    void ringChanged() {
        Deque<Waiting> before = waiting;
        waiting = new ArrayDeque<>(0);
        long now = shard.environment().nanos();
        for (Waiting one : before) {
            if (now - one.sinceNanos() <= PATIENCE_NANOS) {
                admit(one.from(), one.request());
            }
        }
    }

    /**
     * Whether copies of what the request is about may be kept where it says, by any ring in force.
     * Reads are answered by anybody.
     */
    private boolean isForReplica(Request<?> request) {
        NodeId replica = request.replica(shard.self());
        return replica == null
                || shard.holders()
                        .isOne(request.partition(shard.rings().reads().partitioner()), replica);
    }
}
