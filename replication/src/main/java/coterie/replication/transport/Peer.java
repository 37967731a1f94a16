package coterie.replication.transport;

import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.HostPort;
import coterie.replication.transport.message.Message;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The connection state of another member, shared by all event loops. It binds the member's name to
 * one process.
 *
 * <p>Connections use the address in the cluster metadata. If the member was heard from another
 * address, or another was configured at this node's start, the two are tried alternately until it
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

    /** Where it is looked for next. */
    synchronized HostPort address() {
        return usesAlternateAddress && alternateAddress != null ? alternateAddress : address;
    }

    /**
     * It may be found at this address, too.
     *
     * @param isAdvertisedByPeer whether it says so itself, so that it is looked for there first
     */
    synchronized void setAlternateAddress(HostPort candidate, boolean isAdvertisedByPeer) {
        if (!candidate.equals(address) && !candidate.equals(alternateAddress)) {
            alternateAddress = candidate;
            usesAlternateAddress = isAdvertisedByPeer && outgoingConnections == 0;
        }
    }

    /**
     * Whether it is still the peer that it was, now that this address is agreed on: it is if it was
     * found there already.
     */
    synchronized boolean confirmAddress(@Nullable HostPort metadataAddress) {
        if (metadataAddress != null && metadataAddress.equals(alternateAddress)) {
            address = metadataAddress;
            alternateAddress = null;
        }
        return !retired && address.equals(metadataAddress);
    }

    /** It has opened a connection to this node, as the process that it says it is. */
    synchronized void onIncomingOpened(Greeting peerGreeting) {
        incomingConnectionsByRunId.merge(peerGreeting.runId(), 1, Integer::sum);
    }

    /** Such a connection is gone. */
    synchronized void onIncomingClosed(Greeting peerGreeting) {
        incomingConnectionsByRunId.computeIfPresent(
                peerGreeting.runId(), (_, count) -> count == 1 ? null : count - 1);
    }

    /**
     * Whether a connection stands to or from another process of this name. A life of 0 is that of a
     * process that does not say which it is.
     */
    synchronized boolean isConnectedToOtherRun(long runId) {
        return runId != 0
                && (incomingConnectionsByRunId.keySet().stream()
                                .anyMatch(connectedRunId ->
                                        connectedRunId != 0 && connectedRunId != runId)
                        || (outgoingConnections > 0
                                && greeting != null
                                && greeting.runId() != 0
                                && greeting.runId() != runId));
    }

    /**
     * Has the task called, from any thread, whenever there is a sign of life, so that no connection
     * sleeps through it.
     */
    synchronized void addRetryTask(Runnable retry) {
        retryTasks.add(retry);
    }

    /**
     * It is no peer any more, or not at this address. The listener hears that it is gone, and then
     * nothing more of this one; whoever holds a connection closes it.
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

    /** One more connection passed the handshake. */
    synchronized void onOutgoingOpened(Greeting peerGreeting) {
        if (retired) {
            return;
        }
        greeting = peerGreeting;
        rejection = null;
        outgoingConnections++;
        if (state != ConnectionState.CONNECTED) {
            state = ConnectionState.CONNECTED;
            peers.notifyConnected(id);
            retryConnections();
        }
    }

    /** One of those connections is gone. */
    synchronized void onOutgoingClosed() {
        outgoingConnections--;
        markUnreachableIfDisconnected();
    }

    /**
     * An attempt to connect there came to nothing.
     *
     * @param peerRejection what the peer said, if it will not talk to this node
     */
    synchronized void onConnectFailed(
            HostPort attemptedAddress, Handshake.@Nullable RejectedByPeer peerRejection) {
        rejection = peerRejection;
        if (outgoingConnections == 0 && attemptedAddress.equals(address())) {
            usesAlternateAddress = !usesAlternateAddress;
        }
        markUnreachableIfDisconnected();
        if (!retired
                && peerRejection != null
                && peerRejection.reason() == RejectionReason.FORMER_MEMBER) {
            peers.notifyRejectedAsFormerMember(id, peerRejection.detail());
        }
    }

    private void markUnreachableIfDisconnected() {
        if (!retired && outgoingConnections == 0 && state != ConnectionState.UNREACHABLE) {
            state = ConnectionState.UNREACHABLE;
            peers.notifyDisconnected(id);
        }
    }

    /** It has said something. */
    void onMessage(Message message) {
        if (!retired) {
            peers.notifyReceived(id, message);
        }
    }

    /** The peer has shown that it is there. */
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
                greeting == null ? List.of() : greeting.incarnations(),
                greeting == null ? ClusterVersion.V0_1 : greeting.acceptedVersion(),
                rejection == null ? null : rejection.reason(),
                rejection == null ? "" : rejection.detail());
    }
}
