package coterie.replication.transport;

import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.HostPort;
import coterie.ring.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The transport's connection status for one member.
 *
 * @param id its name
 * @param address the address at which it is contacted
 * @param connected whether a connection to it is open
 * @param connectionAttempted whether a connection attempt has ended, successfully or not; a
 *     starting node waits for this
 * @param httpAddress its announced address for clients, null until its first handshake
 * @param incarnations those of its storage shards at its last handshake, empty until the first
 * @param acceptedVersion the newest version to which it is known to let the cluster upgrade
 * @param rejection why it rejected this node's last attempt, or null if it accepted or did not
 *     respond
 * @param rejectionDetail its explanation, for an operator
 */
public record PeerStatus(
        NodeId id,
        HostPort address,
        boolean connected,
        boolean connectionAttempted,
        @Nullable HostPort httpAddress,
        List<Long> incarnations,
        ClusterVersion acceptedVersion,
        @Nullable RejectionReason rejection,
        String rejectionDetail) {}
