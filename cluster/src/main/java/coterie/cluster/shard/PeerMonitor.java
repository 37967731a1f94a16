package coterie.cluster.shard;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.environment.NodePort;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.status.Health;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.ShardMap;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Judges the members for one shard, from connections and gossip, from the health that they report,
 * and from their response times. It answers two questions: whom to ask first, and how long to wait
 * before asking another (Dean and Barroso, "The Tail at Scale", CACM 2013). No guarantee depends on
 * the answers. {@code docs/internals/gossip.md} has the policy as a table.
 */
public final class PeerMonitor {

    /** How much later than usual a reply may be before its sender is bypassed. */
    private static final long BYPASS_MARGIN_NANOS = 50_000_000;

    /** How often a request that may rightly take long probes the node that executes it. */
    public static final long PROBE_INTERVAL_NANOS = 2 * BYPASS_MARGIN_NANOS;

    /** A peer is unresponsive after a request has waited this long without any reply from it. */
    public static final long UNRESPONSIVE_AFTER_NANOS = 500_000_000L;

    /**
     * After this time, a missing reply is assumed lost, and no longer makes its peer unresponsive.
     * If the peer had really been silent for so long, the transport would have closed the
     * connection.
     */
    static final long REPLY_LOST_AFTER_NANOS = 6_000_000_000L;

    private static final long STALE_NANOS = 1_000_000_000L;

    private final NodePort node;
    private final ShardContext shard;
    private final Map<NodeId, PeerState> peers = new HashMap<>();
    private final LatencyEstimate writeLatency = new LatencyEstimate();

    private static final class PeerState {
        private final LatencyEstimate latency = new LatencyEstimate();
        private ShardMap shards = new ShardMap(1);
        private boolean isDisconnected;
        private boolean hasReplied;
        private long lastReplyNanos;
        private boolean isReplyPending;
        private long pendingSinceNanos;
        private @Nullable Long staleSinceNanos;
        private @Nullable Long stallEndNanos;

        private boolean isProbing;
        private List<Consumer<ReplicaState>> probeListeners = new ArrayList<>(0);

        void endProbe(ReplicaState result) {
            isProbing = false;
            notifyProbeListeners(result);
        }

        void notifyProbeListeners(ReplicaState result) {
            if (!probeListeners.isEmpty()) {
                List<Consumer<ReplicaState>> listeners = probeListeners;
                probeListeners = new ArrayList<>(0);
                listeners.forEach(listener -> listener.accept(result));
            }
        }

        long silenceNanos(long now) {
            long nanos = isReplyPending ? now - pendingSinceNanos : 0;
            return nanos > REPLY_LOST_AFTER_NANOS ? 0 : nanos;
        }
    }

    PeerMonitor(NodePort node, ShardContext shard) {
        this.node = node;
        this.shard = shard;
    }

    public Availability availabilityOf(NodeId member) {
        PeerState state = stateOf(member);
        boolean isReachable = node.isReachable(member);
        // If this node is cut off, for example because its own port is blocked, its outgoing
        // connections may stay open although no reply can arrive. An unreachable member then counts
        // as down.
        if (state.isDisconnected
                || (!isReachable && node.routingHealthOf(node.self()) == Health.CUT_OFF)) {
            return Availability.DOWN;
        }
        Health health = node.routingHealthOf(member);
        if (!isReachable
                || health.isDiskUnusable()
                || (state.isReplyPending
                        && state.silenceNanos(now()) >= UNRESPONSIVE_AFTER_NANOS)) {
            return Availability.UNRESPONSIVE;
        }
        return health == Health.HEALTHY ? Availability.AVAILABLE : Availability.DEGRADED;
    }

    /**
     * The member's availability for this write. A member with a full disk counts as down unless the
     * write only removes data, because it is certain to reject everything else.
     */
    public Availability availabilityFor(KeyWrite write, NodeId member) {
        return node.routingHealthOf(member) == Health.DISK_FULL && write.needsSpace()
                ? Availability.DOWN
                : availabilityOf(member);
    }

    public boolean isAvailable(NodeId member) {
        return availabilityOf(member) == Availability.AVAILABLE;
    }

    /** Sorts by availability, and then by expected latency, which is 0 for this node. */
    public List<NodeId> rank(List<NodeId> members) {
        long now = now();
        List<NodeId> order = new ArrayList<>(members.size());
        long[] costs = new long[members.size()];
        // An insertion sort judges each member once, so a concurrent change cannot confuse it.
        for (NodeId member : members) {
            long cost = cost(member, now);
            int index = order.size();
            for (; index > 0 && costs[index - 1] > cost; index--) {
                costs[index] = costs[index - 1];
            }
            costs[index] = cost;
            order.add(index, member);
        }
        return order;
    }

    private long cost(NodeId member, long now) {
        long cost =
                switch (availabilityOf(member)) {
                    case AVAILABLE -> 0;
                    case DEGRADED -> REPLY_LOST_AFTER_NANOS;
                    case UNRESPONSIVE -> 2 * REPLY_LOST_AFTER_NANOS;
                    case DOWN -> 3 * REPLY_LOST_AFTER_NANOS;
                };
        if (member.equals(node.self())) {
            return cost;
        }
        PeerState state = stateOf(member);
        if (state.staleSinceNanos != null && now - state.staleSinceNanos < STALE_NANOS) {
            return cost + UNRESPONSIVE_AFTER_NANOS;
        }
        long silenceNanos = state.silenceNanos(now);
        long overdueNanos = silenceNanos > state.latency.p95Nanos() ? silenceNanos : 0;
        return cost + Math.max(overdueNanos, state.latency.meanNanos());
    }

    /** How long to wait for the peer before another is asked as well, if that is cheap. */
    public long hedgeDelayNanos(NodeId peer) {
        return stateOf(peer).latency.p95Nanos();
    }

    /** How long to wait for the peer before a request takes a costlier way around it. */
    public long bypassDelayNanos(NodeId peer) {
        return hedgeDelayNanos(peer) + BYPASS_MARGIN_NANOS;
    }

    /** How long the peers' disks usually take at most to store a write. */
    public long writeLatencyNanos() {
        return writeLatency.p95Nanos();
    }

    /** The bypass delay for a coordinator's storage. It grows if all disks are slow. */
    public long storageBypassDelayNanos() {
        return writeLatency.p95Nanos() + BYPASS_MARGIN_NANOS;
    }

    /** How long a request with this timeout waits for a primary before it uses a fallback. */
    public static long fallbackDelayNanos(long timeoutNanos) {
        return Math.min(UNRESPONSIVE_AFTER_NANOS, timeoutNanos / 3);
    }

    /** Whether the peer has replied within its hedge delay, so that a probe would add nothing. */
    public boolean hasJustReplied(NodeId peer) {
        PeerState state = stateOf(peer);
        return state.hasReplied && now() - state.lastReplyNanos <= state.latency.p95Nanos();
    }

    /**
     * Finds out whether the peer responds. Concurrent callers share one probe.
     *
     * @param listener is called in a later task: with {@code OK} at the peer's next reply of any
     *     kind, with {@code TIMEOUT} after two bypass delays, or with {@code UNREACHABLE}
     */
    public void probe(NodeId peer, PartitionId partition, Consumer<ReplicaState> listener) {
        PeerState state = stateOf(peer);
        state.probeListeners.add(listener);
        if (!state.isProbing) {
            state.isProbing = true;
            new PeerCall(shard, peer, 2 * bypassDelayNanos(peer))
                    .send(
                            id -> new PeerRequest.Probe(id, shard.epoch(), partition),
                            _ -> state.endProbe(ReplicaState.OK),
                            failure -> state.endProbe(failure.state()));
        }
    }

    /**
     * Records that the peer has lost or missed writes. Its next replies are probably stale too, and
     * each would cost a read another round trip and a repair.
     */
    public void markStale(NodeId peer) {
        stateOf(peer).staleSinceNanos = now();
    }

    /** The peer's shards as it last reported them, or one shard. */
    public ShardMap shardsOf(NodeId peer) {
        return stateOf(peer).shards;
    }

    public void recordShards(NodeId peer, ShardMap shards) {
        stateOf(peer).shards = shards;
    }

    /** Records how long the fastest other replica took to acknowledge a write. */
    public void recordWriteLatency(long nanos) {
        writeLatency.record(nanos);
    }

    /**
     * Adds a reply's latency to the peer's estimate. One stall of the peer delays all requests in
     * flight, so only the first late reply counts. The others would inflate the estimate.
     */
    void recordReadLatency(NodeId peer, long sentNanos, long now) {
        PeerState state = stateOf(peer);
        if (state.stallEndNanos == null || sentNanos - state.stallEndNanos >= 0) {
            if (now - sentNanos > bypassDelayNanos(peer)) {
                state.stallEndNanos = now;
            }
            state.latency.record(now - sentNanos);
        }
    }

    /** Records a request to which a prompt reply is expected. */
    void onRequestSent(NodeId peer, long now) {
        PeerState state = stateOf(peer);
        if (state.silenceNanos(now) == 0) {
            state.isReplyPending = true;
            state.pendingSinceNanos = now;
        }
    }

    /** Records any reply, including a late one. */
    void onReply(NodeId peer, long now) {
        PeerState state = stateOf(peer);
        state.hasReplied = true;
        state.lastReplyNanos = now;
        state.isReplyPending = false;
        state.notifyProbeListeners(ReplicaState.OK);
    }

    void onConnected(NodeId peer) {
        stateOf(peer).isDisconnected = false;
    }

    void onDisconnected(NodeId peer) {
        PeerState state = stateOf(peer);
        state.isDisconnected = true;
        state.hasReplied = false;
        state.isReplyPending = false;
    }

    boolean isConnected(NodeId peer) {
        return !stateOf(peer).isDisconnected;
    }

    private PeerState stateOf(NodeId peer) {
        return peers.computeIfAbsent(peer, _ -> new PeerState());
    }

    private long now() {
        return shard.environment().nanos();
    }
}
