package coterie.replication.transport;

import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.HostPort;
import coterie.replication.shard.PeerListener;
import coterie.replication.transport.message.Message;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The registry of a node's current peers and their listeners. Thread-safe. */
final class Peers {

    private final NodeId self;
    private final TransportCounters counters;
    private volatile Known known = new Known(Collections.emptySortedMap(), Set.of());
    private volatile @Nullable PeerListener listener;
    private volatile @Nullable NonMemberListener strangers;
    private volatile @Nullable ClusterId cluster;
    private volatile ClusterVersion version = ClusterVersion.V0_1;

    /** An immutable snapshot of the current peers and the former members. */
    private record Known(SortedMap<NodeId, Peer> peers, Set<NodeId> former) {}

    Peers(PeerSettings settings, TransportCounters counters) {
        this.self = settings.self();
        this.counters = counters;
        membersAre(settings.peers(), Set.of());
    }

    NodeId self() {
        return self;
    }

    /**
     * From now on these are the peers. One that was there before, or was found there before that
     * was agreed on, stays as it is; any other is retired before it is replaced, so that all that
     * is said of it comes before anything is said of its successor.
     */
    synchronized void membersAre(Map<NodeId, HostPort> members, Set<NodeId> former) {
        SortedMap<NodeId, Peer> before = known.peers();
        for (Peer peer : before.values()) {
            if (!peer.staysAt(members.get(peer.id()))) {
                peer.retire();
            }
        }
        SortedMap<NodeId, Peer> next = new TreeMap<>();
        members.forEach((id, address) -> {
            if (!id.equals(self)) {
                Peer present = before.get(id);
                next.put(
                        id,
                        present == null || present.isRetired()
                                ? new Peer(id, address, this)
                                : present);
            }
        });
        known = new Known(next, Set.copyOf(former));
    }

    /** From now on this is the cluster's own id. */
    void clusterIs(@Nullable ClusterId agreed) {
        cluster = agreed;
    }

    /** From now on peers that do not support the version are rejected. */
    void requireVersion(ClusterVersion required) {
        version = required;
    }

    ClusterVersion version() {
        return version;
    }

    /** The cluster's own id, or null where this node does not know of any. */
    @Nullable ClusterId cluster() {
        return cluster;
    }

    /** The peer of that name, or null where it is no member. */
    @Nullable Peer get(NodeId id) {
        return known.peers().get(id);
    }

    /** Whether one of that name has left or was removed. */
    boolean isFormer(NodeId id) {
        return known.former().contains(id);
    }

    /** All peers in the order of their names. */
    List<Peer> all() {
        return List.copyOf(known.peers().values());
    }

    /**
     * From now on the listener hears of everything; what came before is lost. Null: nobody hears of
     * anything.
     */
    void listen(@Nullable PeerListener next) {
        listener = next;
    }

    /** From now on the listener answers strangers. Null: nobody does. */
    void answerBy(@Nullable NonMemberListener next) {
        strangers = next;
    }

    /** Who answers strangers, or null where nobody does. */
    @Nullable NonMemberListener strangers() {
        return strangers;
    }

    void received(NodeId from, Message message) {
        PeerListener hears = listener;
        if (hears != null) {
            hears.received(from, message);
        }
    }

    void connected(NodeId peer) {
        PeerListener hears = listener;
        if (hears != null) {
            hears.connected(peer);
        }
    }

    void disconnected(NodeId peer) {
        PeerListener hears = listener;
        if (hears != null) {
            hears.disconnected(peer);
        }
    }

    void turnedAway(NodeId by, String detail) {
        PeerListener hears = listener;
        if (hears != null) {
            hears.turnedAway(by, detail);
        }
    }

    void ahead(NodeId stranger, Epoch epoch) {
        PeerListener hears = listener;
        if (hears != null) {
            hears.ahead(stranger, epoch);
        }
    }

    void dropped() {
        counters.droppedSends.increment();
    }
}
