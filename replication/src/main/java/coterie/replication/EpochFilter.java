package coterie.replication;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.shard.ShardContext;
import coterie.replication.quorum.Coordinator;
import coterie.replication.replica.WriteRequest;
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
public final class EpochFilter {

    /** The maximum number of requests that wait for a newer ring. Further requests are rejected. */
    static final int MAX_PARKED = 1_024;

    /** A parked request is dropped after this time, because its sender has stopped waiting. */
    static final long TIMEOUT_NANOS = 5_000_000_000L;

    private final ShardContext shard;
    private final Coordinator coordinator;
    private final BiConsumer<NodeId, PeerRequest<?>> handler;
    private Deque<ParkedRequest> parked = new ArrayDeque<>(0);

    /**
     * @param coordinator coordinates the writes that other nodes forward
     * @param handler serves the admitted requests
     */
    public EpochFilter(
            ShardContext shard,
            Coordinator coordinator,
            BiConsumer<NodeId, PeerRequest<?>> handler) {
        this.shard = shard;
        this.coordinator = coordinator;
        this.handler = handler;
    }

    private record ParkedRequest(NodeId from, PeerRequest<?> request, long sinceNanos) {}

    /** Serves the request, now or later, or rejects it. */
    public void admit(NodeId from, PeerRequest<?> request) {
        Epoch localEpoch = shard.epoch();
        long epochsAhead = request.epoch().value() - localEpoch.value();
        if (shard.rings().metadata().needsMigration()) {
            reject(from, request, Reason.NOT_READY);
        } else if (epochsAhead == 0 || request.acceptsAnyEpoch() || isDuplicate(from, request)) {
            serve(from, request, epochsAhead);
        } else if (epochsAhead < -1) {
            reject(from, request, Reason.OTHER_EPOCH);
        } else if (epochsAhead < 0 || (epochsAhead == 1 && targetsValidReplica(request))) {
            serve(from, request, epochsAhead);
        } else {
            park(from, request);
        }
    }

    /**
     * Whether the request repeats a forwarded write. It must get the original reply, whatever its
     * epoch.
     */
    private boolean isDuplicate(NodeId from, PeerRequest<?> request) {
        return request instanceof WriteRequest.ForwardWrite write
                && coordinator.isDuplicate(from, write);
    }

    private void serve(NodeId from, PeerRequest<?> request, long epochsAhead) {
        if (epochsAhead > 0) {
            shard.fetchRing(from);
        }
        handler.accept(from, request);
    }

    private void park(NodeId from, PeerRequest<?> request) {
        shard.fetchRing(from);
        long now = shard.environment().nanos();
        while (!parked.isEmpty() && now - parked.getFirst().sinceNanos() > TIMEOUT_NANOS) {
            parked.removeFirst();
        }
        if (parked.size() >= MAX_PARKED) {
            reject(from, request, Reason.OVERLOADED);
        } else {
            parked.add(new ParkedRequest(from, request, now));
        }
    }

    private void reject(NodeId from, PeerRequest<?> request, Reason reason) {
        if (reason != Reason.NOT_READY) {
            shard.recordEvent(Event.STALE_EPOCH_REJECTED);
        }
        if (request instanceof WriteRequest.ForwardWrite write) {
            coordinator.rejectForwarded(from, write, reason);
        } else {
            shard.reply(from, new PeerReply.Refused(request.id(), shard.epoch(), reason));
        }
    }

    /** Retries the parked requests against the new ring. */
    public void onRingChanged() {
        Deque<ParkedRequest> previouslyParked = parked;
        parked = new ArrayDeque<>(0);
        long now = shard.environment().nanos();
        for (ParkedRequest entry : previouslyParked) {
            if (now - entry.sinceNanos() <= TIMEOUT_NANOS) {
                admit(entry.from(), entry.request());
            }
        }
    }

    /**
     * Whether the replica that the request names may store its partition under any active ring.
     * Always true for reads, which any node can serve.
     */
    private boolean targetsValidReplica(PeerRequest<?> request) {
        NodeId replica = request.targetReplica(shard.self());
        return replica == null
                || shard.placement()
                        .isReplica(
                                request.partition(shard.rings().readRing().partitioner()), replica);
    }
}
