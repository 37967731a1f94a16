package coterie.cluster.transport;

import coterie.cluster.message.Message;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.status.PeerStatus;
import coterie.cluster.transport.status.RejectionReason;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The connection state of another member, shared by all event loops. Only one process at a time may
 * be connected under the member's name.
 *
 * <p>Connections use the address in the cluster metadata. If the member has announced a different
 * address, or the settings or another member suggest one, the two are tried alternately until it
 * responds.
 *
 * <p>Thread-safe. The listener is called under this object's lock, so that "connected" and
 * "disconnected" arrive in their true order.
 */
final class Peer {

    private enum ConnectionState {
        UNTRIED,
        CONNECTED,
        UNREACHABLE
    }

    private final NodeId id;
    private final Peers peers;
    private HostPort address;
    private @Nullable HostPort alternateAddress;
    private @Nullable HostPort announcedAddress;
    private @Nullable HostPort connectedAddress;
    private boolean usesAlternateAddress;
    private volatile boolean retired;
    private final List<Runnable> retryTasks = new ArrayList<>();
    private ConnectionState state = ConnectionState.UNTRIED;
    private int outgoingConnections;
    private @Nullable Greeting greeting;
    private final SortedMap<Long, Integer> incomingConnectionsByRunId = new TreeMap<>();
    private Handshake.@Nullable RejectedByPeer rejection;

    Peer(NodeId id, HostPort address, Peers peers) {
        this.id = id;
        this.address = address;
        this.peers = peers;
    }

    NodeId id() {
        return id;
    }

    /** The address for the next connection attempt. */
    synchronized HostPort address() {
        // The alternation stops while any event loop is connected, so the others must follow it.
        if (outgoingConnections > 0 && connectedAddress != null) {
            return connectedAddress;
        }
        return usesAlternateAddress && alternateAddress != null ? alternateAddress : address;
    }

    /** The address that the connected peer has announced, if the metadata has another. */
    synchronized @Nullable HostPort movedAddress() {
        return incomingConnectionsByRunId.isEmpty() || address.equals(announcedAddress)
                ? null
                : announcedAddress;
    }

    /**
     * @param isAdvertisedByPeer whether the peer itself announced the address, in which case it is
     *     tried first; other sources count only while the peer has no connection to this node
     */
    synchronized void setAlternateAddress(HostPort candidate, boolean isAdvertisedByPeer) {
        if (isAdvertisedByPeer) {
            announcedAddress = candidate;
        }
        if ((isAdvertisedByPeer || incomingConnectionsByRunId.isEmpty())
                && !candidate.equals(address)
                && !candidate.equals(alternateAddress)) {
            alternateAddress = candidate;
            usesAlternateAddress = isAdvertisedByPeer && outgoingConnections == 0;
        }
    }

    /**
     * Returns whether this peer is not retired, and the address in the cluster metadata is its main
     * or alternate address. A matching alternate address becomes the main address.
     */
    synchronized boolean confirmAddress(@Nullable HostPort metadataAddress) {
        if (metadataAddress != null && metadataAddress.equals(alternateAddress)) {
            address = metadataAddress;
            alternateAddress = null;
        }
        return !retired && address.equals(metadataAddress);
    }

    synchronized void onIncomingOpened(Greeting peerGreeting) {
        incomingConnectionsByRunId.merge(peerGreeting.runId(), 1, Integer::sum);
    }

    synchronized void onIncomingClosed(Greeting peerGreeting) {
        incomingConnectionsByRunId.computeIfPresent(
                peerGreeting.runId(), (_, count) -> count == 1 ? null : count - 1);
    }

    /** Whether a connection is open to or from a different process with this node name. */
    synchronized boolean isConnectedToOtherRun(long runId) {
        return incomingConnectionsByRunId.keySet().stream().anyMatch(other -> other != runId)
                || (outgoingConnections > 0 && greeting != null && greeting.runId() != runId);
    }

    /**
     * Registers a task that ends a connection's backoff. It runs, on any thread, whenever the peer
     * is seen to be up.
     */
    synchronized void addRetryTask(Runnable retry) {
        retryTasks.add(retry);
    }

    /**
     * Invalidates this object, because the peer has left the cluster or changed its address. The
     * listener is notified of the disconnection, and gets no further events from this object. The
     * event loops close their own connections.
     */
    synchronized void retire() {
        if (!retired && state != ConnectionState.UNREACHABLE) {
            state = ConnectionState.UNREACHABLE;
            peers.notifyDisconnected(id);
        }
        retired = true;
    }

    boolean isRetired() {
        return retired;
    }

    /** See {@link SimulatedNetwork#isBlocked}. */
    boolean isBlocked() {
        return peers.network().isBlocked(id);
    }

    /** See {@link SimulatedNetwork#delayNanos}. */
    long delayNanos() {
        return peers.network().delayNanos(id);
    }

    /** Called when an outgoing connection has passed the handshake. */
    synchronized void onOutgoingOpened(HostPort attemptedAddress, Greeting peerGreeting) {
        if (retired) {
            return;
        }
        connectedAddress = attemptedAddress;
        greeting = peerGreeting;
        rejection = null;
        outgoingConnections++;
        if (state != ConnectionState.CONNECTED) {
            state = ConnectionState.CONNECTED;
            peers.notifyConnected(id);
            retryConnections();
        }
    }

    synchronized void onOutgoingClosed() {
        outgoingConnections--;
        markUnreachableIfDisconnected();
    }

    /**
     * @param peerRejection the peer's rejection, or null if the attempt failed for another reason
     */
    synchronized void onConnectFailed(
            HostPort attemptedAddress, Handshake.@Nullable RejectedByPeer peerRejection) {
        rejection = peerRejection;
        if (outgoingConnections == 0 && attemptedAddress.equals(address())) {
            usesAlternateAddress = !usesAlternateAddress;
        }
        markUnreachableIfDisconnected();
        if (retired || peerRejection == null) {
            return;
        }
        if (peerRejection.reason() == RejectionReason.FORMER_MEMBER) {
            peers.notifyRejectedAsFormerMember(id, peerRejection.detail());
        } else if (peerRejection.reason() == RejectionReason.REPLACED_DIRECTORY) {
            peers.notifyRejectedAsReplaced(id);
        }
    }

    private void markUnreachableIfDisconnected() {
        if (!retired && outgoingConnections == 0 && state != ConnectionState.UNREACHABLE) {
            state = ConnectionState.UNREACHABLE;
            peers.notifyDisconnected(id);
        }
    }

    void onMessage(Message message) {
        if (!retired && !isBlocked()) {
            peers.notifyReceived(id, message);
        }
    }

    /** Called when the peer is seen to be up. */
    synchronized void retryConnections() {
        if (!retired) {
            retryTasks.forEach(Runnable::run);
        }
    }

    synchronized PeerStatus status() {
        return new PeerStatus(
                id,
                address,
                state == ConnectionState.CONNECTED,
                state != ConnectionState.UNTRIED,
                greeting == null ? null : greeting.httpAddress(),
                greeting != null && greeting.supportedVersion() == ClusterVersion.LATEST,
                greeting != null && greeting.has(Greeting.UPGRADE_HOLD_BIT),
                greeting != null && greeting.has(Greeting.NEW_MEMBER_BIT),
                rejection == null ? null : rejection.reason(),
                rejection == null ? "" : rejection.detail());
    }
}
