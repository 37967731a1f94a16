package coterie.cluster.transport;

import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.metadata.HostPort;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A node's description of itself in a handshake.
 *
 * @param bootstrapId the cluster's bootstrap id
 * @param node the sender's name
 * @param loopIndex the index of the sending event loop, from 0
 * @param loopCount the number of the sender's shards
 * @param epoch the sender's ring epoch
 * @param peerAddress its address for peers
 * @param httpAddress its address for clients
 * @param maxFrameBytes the longest frame that it accepts
 * @param features a bit for each optional feature; unknown bits are ignored
 * @param initialMembers the fingerprint of its list of initial members
 * @param runId the random id of this run of its process
 * @param clusterId the cluster's unique id from the metadata, or null if unknown
 * @param movedPeers the sender's peers that have announced an address which its metadata lacks
 * @param directory the sender's data directory, or null if it has announced none
 */
record Greeting(
        ClusterId bootstrapId,
        NodeId node,
        int loopIndex,
        int loopCount,
        Epoch epoch,
        HostPort peerAddress,
        HostPort httpAddress,
        int maxFrameBytes,
        long features,
        InitialMemberFingerprint initialMembers,
        long runId,
        @Nullable ClusterId clusterId,
        Map<NodeId, HostPort> movedPeers,
        @Nullable DirectoryId directory) {

    /** The feature bit of a node that runs with {@code upgrade.hold}. */
    static final long UPGRADE_HOLD_BIT = 4;

    /** The feature bit of an initial member whose cluster has not formed yet. */
    static final long NEW_MEMBER_BIT = 128;

    /** The feature bits that every release from {@link ClusterVersion#PREVIOUS} on announces. */
    static final long REQUIRED_FEATURES = 0b1111_0111_1011;

    /** The feature bits of this build. */
    static final long FEATURES = 0b1_1111_0111_1011;

    Greeting {}

    /** The newest version that the node's release supports. */
    ClusterVersion supportedVersion() {
        return has(FEATURES) ? ClusterVersion.LATEST : ClusterVersion.PREVIOUS;
    }

    boolean has(long bits) {
        return (features & bits) == bits;
    }
}
