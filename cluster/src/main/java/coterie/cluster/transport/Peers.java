package coterie.cluster.transport;

import coterie.cluster.environment.PeerListener;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberDirectories;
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
    private volatile SimulatedNetwork network = SimulatedNetwork.NONE;
    private volatile ClusterVersion requiredVersion = ClusterVersion.PREVIOUS;
    private volatile @Nullable DirectoryId ownDirectory;
    private volatile MemberDirectories directories = MemberDirectories.NONE;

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
     * Replaces the set of peers. A peer is kept if the given address is its main or alternate
     * address. Otherwise it is retired before it is replaced, so that all its events precede those
     * of its replacement.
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

    /** Also tries this address if the member does not respond at the one in the metadata. */
    void suggestAddress(NodeId member, HostPort address) {
        Peer peer = get(member);
        if (peer != null) {
            peer.setAlternateAddress(address, false);
        }
    }

    void setDirectories(DirectoryId own, MemberDirectories registered) {
        ownDirectory = own;
        directories = registered;
    }

    @Nullable DirectoryId ownDirectory() {
        return ownDirectory;
    }

    /** Whether another data directory has taken the place of the sender's. */
    boolean isReplaced(Greeting greeting) {
        DirectoryId directory = greeting.directory();
        return directory != null && directories.isReplaced(greeting.node(), directory);
    }

    void setNetwork(SimulatedNetwork simulated) {
        network = simulated;
    }

    SimulatedNetwork network() {
        return network;
    }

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

    /** The cluster's unique id, or null if this node does not know it yet. */
    @Nullable ClusterId clusterId() {
        return clusterId;
    }

    /** Returns null if the node is not a peer. */
    @Nullable Peer get(NodeId id) {
        return snapshot.peers().get(id);
    }

    /** Whether the node has left the cluster or was removed. */
    boolean isFormerMember(NodeId id) {
        return snapshot.formerMembers().contains(id);
    }

    /** All peers in the order of their names. */
    List<Peer> all() {
        return List.copyOf(snapshot.peers().values());
    }

    /** Events are discarded while the listener is null. */
    void setListener(@Nullable PeerListener newListener) {
        listener = newListener;
    }

    /** Requests from non-members are rejected while the listener is null. */
    void setNonMemberListener(@Nullable NonMemberListener newListener) {
        nonMemberListener = newListener;
    }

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

    void notifyRejectedAsReplaced(NodeId peer) {
        PeerListener currentListener = listener;
        if (currentListener != null) {
            currentListener.onRejectedAsReplaced(peer);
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
