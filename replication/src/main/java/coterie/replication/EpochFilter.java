package coterie.replication;

import coterie.replication.quorum.Coordinator;
import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;

/**
 * Serves, delays or rejects a peer's request according to its ring epoch.
 *
 * <p>Rings of adjacent epochs are compatible: every read quorum of one intersects every write
 * quorum of the other. Rings further apart need not be, so a request that is more than one epoch
 * old is rejected. Its sender then fetches the ring and retries. A request from a newer epoch shows
 * that this node is behind. The node fetches the ring, and the request waits for it unless the
 * adjacent ring can serve it. Anti-entropy repair needs equal epochs, and checks that itself.
 */
final class EpochFilter {

    /** The most requests that wait for a newer ring; more are rejected. */
    static final int MAX_WAITING = 1_024;

    /** After which nobody waits for the answer to a request that has waited here. */
    static final long TIMEOUT_NANOS = 5_000_000_000L;

    private final ShardContext shard;
    private final Coordinator coordinator;
    private final BiConsumer<NodeId, PeerRequest<?>> server;
    private Deque<Waiting> waiting = new ArrayDeque<>(0);

    /**
     * @param coordinator of the writes that others forward
     * @param server serves the requests that are let in
     */
    EpochFilter(
            ShardContext shard,
            Coordinator coordinator,
            BiConsumer<NodeId, PeerRequest<?>> server) {
        this.shard = shard;
        this.coordinator = coordinator;
        this.server = server;
    }

    private record Waiting(NodeId from, PeerRequest<?> request, long sinceNanos) {}

    /** Serves the request, now or later, or rejects it. */
    void admit(NodeId from, PeerRequest<?> request) {
        Epoch own = shard.epoch();
        long ahead = request.epoch().value() - own.value();
        if (ahead == 0 || request.acceptsAnyEpoch() || isDuplicate(from, request)) {
            serve(from, request, ahead);
        } else if (ahead < -1) {
            reject(from, request, Reason.OTHER_EPOCH);
        } else if (ahead < 0 || (ahead == 1 && isForReplica(request))) {
            serve(from, request, ahead);
        } else {
            park(from, request);
        }
    }

    /** Whose answer stands already, by whatever ring it was given. */
    private boolean isDuplicate(NodeId from, PeerRequest<?> request) {
        return request instanceof WriteRequest.ForwardWrite write
                && coordinator.remembers(from, write);
    }

    private void serve(NodeId from, PeerRequest<?> request, long ahead) {
        if (ahead > 0) {
            shard.fetchRing(from);
        }
        server.accept(from, request);
    }

    private void park(NodeId from, PeerRequest<?> request) {
        shard.fetchRing(from);
        long now = shard.environment().nanos();
        while (!waiting.isEmpty() && now - waiting.getFirst().sinceNanos() > TIMEOUT_NANOS) {
            waiting.removeFirst();
        }
        if (waiting.size() >= MAX_WAITING) {
            reject(from, request, Reason.OVERLOADED);
        } else {
            waiting.add(new Waiting(from, request, now));
        }
    }

    private void reject(NodeId from, PeerRequest<?> request, Reason reason) {
        shard.happened(Event.OTHER_EPOCH_REFUSED);
        if (request instanceof WriteRequest.ForwardWrite write) {
            coordinator.rejectForwarded(from, write, reason);
        } else {
            shard.reply(from, new PeerReply.Refused(request.id(), shard.epoch(), reason));
        }
    }

    /** Serves those that have waited for this ring. */
    void ringChanged() {
        Deque<Waiting> before = waiting;
        waiting = new ArrayDeque<>(0);
        long now = shard.environment().nanos();
        for (Waiting one : before) {
            if (now - one.sinceNanos() <= TIMEOUT_NANOS) {
                admit(one.from(), one.request());
            }
        }
    }

    /**
     * Whether copies of what the request is about may be kept where it says, by any ring in force.
     * Reads are answered by anybody.
     */
    private boolean isForReplica(PeerRequest<?> request) {
        NodeId replica = request.replica(shard.self());
        return replica == null
                || shard.holders()
                        .isOne(request.partition(shard.rings().reads().partitioner()), replica);
    }
}
