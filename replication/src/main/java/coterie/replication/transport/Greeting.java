package coterie.replication.transport;

import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.HostPort;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node's description of itself in a handshake.
 *
 * @param founded the cluster's bootstrap id
 * @param node its name
 * @param loop the index of the sending event loop, from 0
 * @param loops the number of its event loops
 * @param incarnations those of its storage shards, in the shards' order
 * @param epoch its ring epoch
 * @param peerAddress its address for peers
 * @param httpAddress its address for clients
 * @param frameBytes the longest frame that it accepts
 * @param features a bit for each optional feature; unknown bits are ignored
 * @param initialMembers the fingerprint of its list of initial members
 * @param life the random id of this run of its process, or 0 if omitted
 * @param clusterId the cluster's unique id from the metadata, or null if unknown
 */
record Greeting(
        ClusterId founded,
        NodeId node,
        int loop,
        int loops,
        List<Long> incarnations,
        Epoch epoch,
        HostPort peerAddress,
        HostPort httpAddress,
        int frameBytes,
        long features,
        InitialMemberFingerprint initialMembers,
        long life,
        @Nullable ClusterId clusterId) {

    /** The feature bit of a node that runs with {@code upgrade.hold}. */
    static final long HOLDS_UPGRADE = 4;

    /** The feature bits of this build. */
    static final long FEATURES = featuresOf(ClusterVersion.LATEST);

    Greeting {
        incarnations = List.copyOf(incarnations);
    }

    /** Of a node that says no more than one of the first version. */
    Greeting(
            ClusterId founded,
            NodeId node,
            int loop,
            int loops,
            List<Long> incarnations,
            Epoch epoch,
            HostPort peerAddress,
            HostPort httpAddress,
            int frameBytes,
            long features) {
        this(
                founded,
                node,
                loop,
                loops,
                incarnations,
                epoch,
                peerAddress,
                httpAddress,
                frameBytes,
                features,
                InitialMemberFingerprint.UNKNOWN,
                0,
                null);
    }

    /** The feature bits that a release announces. */
    static long featuresOf(ClusterVersion version) {
        return switch (version) {
            case V0_1 -> 0;
            case V0_2 -> 0b11;
            case V0_3 -> 0b1011;
            case V0_4 -> 0b1_1011;
        };
    }

    boolean supports(ClusterVersion version) {
        return (features & featuresOf(version)) == featuresOf(version);
    }

    /** The newest version to which the node lets the cluster upgrade. */
    ClusterVersion acceptedVersion() {
        ClusterVersion accepted = ClusterVersion.V0_1;
        for (ClusterVersion version : ClusterVersion.values()) {
            if (supports(version) && (features & HOLDS_UPGRADE) == 0) {
                accepted = version;
            }
        }
        return accepted;
    }
}
