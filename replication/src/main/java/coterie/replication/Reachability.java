package coterie.replication;

import coterie.replication.membership.gossip.GossipListener;
import coterie.replication.membership.gossip.GossipPort;
import coterie.replication.membership.gossip.GossipSettings;
import coterie.replication.membership.gossip.Gossiper;
import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.Gossip;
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
    private final Shard first;
    private final ShardContext shard;
    private final Gossiper gossiper;
    private final Set<NodeId> lost = new TreeSet<>();
    private volatile Set<NodeId> unreachable = Set.of();
    private volatile Epoch highestEpoch;

    /**
     * @param first the shard on whose mailbox it runs
     */
    Reachability(Node node, Shard first) {
        this.node = node;
        this.first = first;
        this.shard = first.context();
        this.highestEpoch = shard.epoch();
        this.gossiper =
                new Gossiper(
                        shard.self(),
                        shard.rings().agreed().membership().states().keySet(),
                        GossipSettings.every(shard.settings().probeIntervalNanos()),
                        this,
                        this);
    }

    /** The shard goes by another ring: who is gone is forgotten, and who is new is probed. */
    void ringChanged() {
        Set<NodeId> members = shard.rings().agreed().membership().states().keySet();
        gossiper.membersAre(members);
        if (lost.retainAll(members)) {
            unreachable = Set.copyOf(lost);
        }
        highestEpoch = gossiper.highestEpoch();
    }

    /** Probes from now on. */
    void start() {
        gossiper.start();
    }

    void received(NodeId from, Gossip message) {
        gossiper.received(from, message);
    }

    void connected(NodeId peer) {
        gossiper.connected(peer);
    }

    void disconnected(NodeId peer) {
        gossiper.disconnected(peer);
    }

    /** Whether the node can reach the member, as far as it knows. */
    boolean isReachable(NodeId member) {
        return !unreachable.contains(member);
    }

    /** The newest ring that any member was heard to go by. */
    Epoch highestEpoch() {
        return highestEpoch;
    }

    @Override
    public void reachable(NodeId member, boolean reachable) {
        shard.happened(reachable ? Event.MEMBER_BACK : Event.MEMBER_LOST);
        if (reachable) {
            lost.remove(member);
        } else {
            lost.add(member);
        }
        unreachable = Set.copyOf(lost);
        node.reachChanged(member, reachable);
    }

    @Override
    public void heardOldestHint(NodeId member, long askedAtNanos, long ageMillis) {
        node.repair().heardOldestHint(member, askedAtNanos, ageMillis);
    }

    @Override
    public void heardNewerEpoch(NodeId from, Epoch epoch) {
        highestEpoch = epoch;
        shard.fetchRing(from);
    }

    @Override
    public long nanos() {
        return shard.environment().nanos();
    }

    @Override
    public void after(long delayNanos, Runnable task) {
        shard.environment().after(delayNanos, task);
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

    /** Keys are spread over the shards evenly, so the first one's load stands for the node's. */
    @Override
    public int load() {
        return first.context().inFlight().load();
    }

    /** Over all shards: a tombstone waits for the oldest hint that anybody may still bring. */
    @Override
    public long oldestHintMillis() {
        return node.repair().oldestHintMillis();
    }

    @Override
    public void happened(Event event) {
        shard.happened(event);
    }
}
