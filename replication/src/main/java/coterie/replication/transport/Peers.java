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
    private volatile MemberSnapshot snapshot =
            new MemberSnapshot(Collections.emptySortedMap(), Set.of());
    private volatile @Nullable PeerListener listener;
    private volatile @Nullable NonMemberListener nonMemberListener;
    private volatile @Nullable ClusterId clusterId;
    private volatile ClusterVersion requiredVersion = ClusterVersion.V0_1;

    /** An immutable snapshot of the current peers and the former members. */
    private record MemberSnapshot(SortedMap<NodeId, Peer> peers, Set<NodeId> formerMembers) {}

    Peers(PeerSettings settings, TransportCounters counters) {
        this.self = settings.self();
        this.counters = counters;
        setMembers(settings.peers(), Set.of());
    }

    NodeId self() {
        return self;
    }

    /**
     * From now on these are the peers. One that was there before, or was found there before that
     * was agreed on, stays as it is; any other is retired before it is replaced, so that all that
     * is said of it comes before anything is said of its successor.
     */
    synchronized void setMembers(Map<NodeId, HostPort> members, Set<NodeId> formerMembers) {
        SortedMap<NodeId, Peer> oldPeers = snapshot.peers();
        for (Peer peer : oldPeers.values()) {
            if (!peer.confirmAddress(members.get(peer.id()))) {
                peer.retire();
            }
        }
        SortedMap<NodeId, Peer> newPeers = new TreeMap<>();
        members.forEach((id, address) -> {
            if (!id.equals(self)) {
                Peer existing = oldPeers.get(id);
                newPeers.put(
                        id,
                        existing == null || existing.isRetired()
                                ? new Peer(id, address, this)
                                : existing);
            }
        });
        snapshot = new MemberSnapshot(newPeers, Set.copyOf(formerMembers));
    }

    /** From now on this is the cluster's own id. */
    void setClusterId(@Nullable ClusterId id) {
        clusterId = id;
    }

    /** From now on peers that do not support the version are rejected. */
    void requireVersion(ClusterVersion required) {
        requiredVersion = required;
    }

    ClusterVersion requiredVersion() {
        return requiredVersion;
    }

    /** The cluster's own id, or null where this node does not know of any. */
    @Nullable ClusterId clusterId() {
        return clusterId;
    }

    /** The peer of that name, or null where it is no member. */
    @Nullable Peer get(NodeId id) {
        return snapshot.peers().get(id);
    }

    /** Whether one of that name has left or was removed. */
    boolean isFormerMember(NodeId id) {
        return snapshot.formerMembers().contains(id);
    }

    /** All peers in the order of their names. */
    List<Peer> all() {
        return List.copyOf(snapshot.peers().values());
    }

    /**
     * From now on the listener hears of everything; what came before is lost. Null: nobody hears of
     * anything.
     */
    void setListener(@Nullable PeerListener newListener) {
        listener = newListener;
    }

    /** From now on the listener answers strangers. Null: nobody does. */
    void setNonMemberListener(@Nullable NonMemberListener newListener) {
        nonMemberListener = newListener;
    }

    /** Who answers strangers, or null where nobody does. */
    @Nullable NonMemberListener nonMemberListener() {
        return nonMemberListener;
    }

    void notifyReceived(NodeId from, Message message) {
        PeerListener currentListener = listener;
        if (currentListener != null) {
            currentListener.onMessage(from, message);
        }
    }

    void notifyConnected(NodeId peer) {
        PeerListener currentListener = listener;
        if (currentListener != null) {
            currentListener.onConnected(peer);
        }
    }

    void notifyDisconnected(NodeId peer) {
        PeerListener currentListener = listener;
        if (currentListener != null) {
            currentListener.onDisconnected(peer);
        }
    }

    void notifyRejectedAsFormerMember(NodeId peer, String detail) {
        PeerListener currentListener = listener;
        if (currentListener != null) {
            currentListener.onRejectedAsFormerMember(peer, detail);
        }
    }

    void notifyUnknownNodeWithNewerEpoch(NodeId node, Epoch epoch) {
        PeerListener currentListener = listener;
        if (currentListener != null) {
            currentListener.onUnknownNodeWithNewerEpoch(node, epoch);
        }
    }

    void countDroppedSend() {
        counters.droppedSends.increment();
    }
}
