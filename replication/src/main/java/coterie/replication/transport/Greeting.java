package coterie.replication.transport;

import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.DirectoryId;
import coterie.replication.membership.metadata.HostPort;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A node's description of itself in a handshake.
 *
 * @param bootstrapId the cluster's bootstrap id
 * @param node the sender's name
 * @param loopIndex the index of the sending event loop, from 0
 * @param loopCount the number of the sender's shards
 * @param incarnations the incarnation of each storage shard, in shard order
 * @param epoch the sender's ring epoch
 * @param peerAddress its address for peers
 * @param httpAddress its address for clients
 * @param maxFrameBytes the longest frame that it accepts
 * @param features a bit for each optional feature; unknown bits are ignored
 * @param initialMembers the fingerprint of its list of initial members
 * @param runId the random id of this run of its process, or 0 if omitted
 * @param clusterId the cluster's unique id from the metadata, or null if unknown
 * @param movedPeers the sender's peers that have announced an address which its metadata lacks
 * @param directory the sender's data directory, or null before 0.7.0
 */
record Greeting(
        ClusterId bootstrapId,
        NodeId node,
        int loopIndex,
        int loopCount,
        List<Long> incarnations,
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

    /** The feature bits of this build. */
    static final long FEATURES = featuresOf(ClusterVersion.LATEST);

    Greeting {
        incarnations = List.copyOf(incarnations);
    }

    /** Creates a greeting without the optional trailing fields. */
    Greeting(
            ClusterId bootstrapId,
            NodeId node,
            int loopIndex,
            int loopCount,
            List<Long> incarnations,
            Epoch epoch,
            HostPort peerAddress,
            HostPort httpAddress,
            int maxFrameBytes,
            long features) {
        this(
                bootstrapId,
                node,
                loopIndex,
                loopCount,
                incarnations,
                epoch,
                peerAddress,
                httpAddress,
                maxFrameBytes,
                features,
                InitialMemberFingerprint.UNKNOWN,
                0,
                null,
                Map.of(),
                null);
    }

    /** The feature bits that a release announces. */
    static long featuresOf(ClusterVersion version) {
        return switch (version) {
            case V0_1 -> 0;
            case V0_2 -> 0b11;
            case V0_3 -> 0b1011;
            case V0_4 -> 0b1_1011;
            case V0_5 -> 0b11_1011;
            case V0_6 -> 0b111_1011;
            case V0_7 -> 0b1_0111_1011;
            case V0_8 -> 0b11_0111_1011;
            case V0_9 -> 0b111_0111_1011;
            case V0_10 -> 0b1111_0111_1011;
        };
    }

    boolean supports(ClusterVersion version) {
        return (features & featuresOf(version)) == featuresOf(version);
    }

    /** The newest version that the node's release supports. */
    ClusterVersion supportedVersion() {
        ClusterVersion supported = ClusterVersion.V0_1;
        for (ClusterVersion version : ClusterVersion.values()) {
            if (supports(version)) {
                supported = version;
            }
        }
        return supported;
    }

    /** The newest version to which the node lets the cluster upgrade automatically. */
    ClusterVersion acceptedVersion() {
        return (features & UPGRADE_HOLD_BIT) == 0 ? supportedVersion() : ClusterVersion.V0_1;
    }
}
