package coterie.cluster.transport.status;

import coterie.cluster.metadata.HostPort;
import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * The transport's connection status for one member.
 *
 * @param id the member's name
 * @param address the address at which it is contacted
 * @param connected whether a connection to it is open
 * @param connectionAttempted whether a connection attempt has ended, successfully or not; a
 *     starting node waits for this
 * @param httpAddress its announced address for clients, null until its first handshake
 * @param runsLatestVersion whether it ran this release at its last handshake
 * @param holdsUpgrade whether it had set {@code upgrade.hold} then
 * @param isNew see {@code PeerSettings.isNew}
 * @param rejection why it rejected this node's last attempt, or could not be trusted or understood;
 *     null if it accepted or did not respond
 * @param rejectionDetail its explanation, for an operator
 */
public record PeerStatus(
        NodeId id,
        HostPort address,
        boolean connected,
        boolean connectionAttempted,
        @Nullable HostPort httpAddress,
        boolean runsLatestVersion,
        boolean holdsUpgrade,
        boolean isNew,
        @Nullable RejectionReason rejection,
        String rejectionDetail) {}
