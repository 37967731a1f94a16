package coterie.node;

import coterie.cluster.environment.Event;
import coterie.cluster.gossip.GossipListener;
import coterie.cluster.gossip.GossipPort;
import coterie.cluster.gossip.GossipSettings;
import coterie.cluster.gossip.Gossiper;
import coterie.cluster.message.Gossip;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * Tracks which members this node can reach, from gossip and from the transport's reports of lost
 * connections. It only decides which nodes are tried first.
 *
 * <p>Runs on its shard's mailbox. Only the queries may be called from any thread.
 */
final class Reachability implements GossipPort, GossipListener {

    private final Node node;
    private final ShardContext shard;
    private final Gossiper gossiper;
    private final Set<NodeId> unreachableMembers = new TreeSet<>();
    private volatile Set<NodeId> unreachableSnapshot = Set.of();

    /**
     * @param firstShard the shard on whose mailbox this object runs
     */
    Reachability(Node node, Shard firstShard) {
        this.node = node;
        this.shard = firstShard.context();
        this.gossiper =
                new Gossiper(
                        shard.self(),
                        shard.rings().metadata().membership().states().keySet(),
                        GossipSettings.withProbeInterval(shard.settings().probeIntervalNanos()),
                        this,
                        this);
    }

    /** Stops tracking former members, and starts probing new members. */
    void onRingChanged() {
        Set<NodeId> members = shard.rings().metadata().membership().states().keySet();
        gossiper.setMembers(members);
        if (unreachableMembers.retainAll(members)) {
            unreachableSnapshot = Set.copyOf(unreachableMembers);
        }
    }

    /** Starts probing. */
    void start() {
        gossiper.start();
    }

    void onMessage(NodeId from, Gossip message) {
        gossiper.onMessage(from, message);
    }

    void onConnected(NodeId peer) {
        gossiper.onConnected(peer);
    }

    void onDisconnected(NodeId peer) {
        gossiper.onDisconnected(peer);
    }

    /** Whether the node can reach the member, as far as it knows. */
    boolean isReachable(NodeId member) {
        return !unreachableSnapshot.contains(member);
    }

    @Override
    public void onReachabilityChanged(NodeId member, boolean reachable) {
        shard.recordEvent(reachable ? Event.MEMBER_REACHABLE_AGAIN : Event.MEMBER_UNREACHABLE);
        if (reachable) {
            unreachableMembers.remove(member);
        } else {
            unreachableMembers.add(member);
        }
        unreachableSnapshot = Set.copyOf(unreachableMembers);
        node.onReachabilityChanged(member, reachable);
    }

    @Override
    public void onOldestHintReported(NodeId member, long requestedAtNanos, long ageMillis) {
        node.repair().onOldestHintReported(member, requestedAtNanos, ageMillis);
    }

    @Override
    public void onNewerEpoch(NodeId from, Epoch epoch) {
        shard.fetchRing(from);
    }

    @Override
    public long nanos() {
        return shard.environment().nanos();
    }

    @Override
    public void schedule(long delayNanos, Runnable task) {
        shard.environment().schedule(delayNanos, task);
    }

    @Override
    public RandomGenerator random() {
        return shard.environment().random();
    }

    @Override
    public void send(NodeId to, Gossip message) {
        shard.environment().send(to, message);
    }

    @Override
    public Epoch epoch() {
        return shard.epoch();
    }

    /**
     * Covers all shards, because a tombstone cannot be purged while any older hint may still be
     * delivered.
     */
    @Override
    public long oldestHintAgeMillis() {
        return node.repair().oldestHintMillis();
    }

    @Override
    public void recordEvent(Event event) {
        shard.recordEvent(event);
    }
}
