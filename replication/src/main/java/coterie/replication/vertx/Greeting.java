package coterie.replication.vertx;

import coterie.replication.agreed.HostPort;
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

    /** It understands an agreement on the cluster's own id. */
    static final long OWN_IDS = 1;

    /** It understands an agreement on the members' disks. */
    static final long DISKS = 2;

    /** Its operator keeps the way back open, so nothing new is to be agreed on yet. */
    static final long HOLDS_UPGRADE = 4;

    /** It understands all that version 0.3.0 added: cluster metadata of format 5, and expiry. */
    static final long METADATA_5 = 8;

    /** The optional abilities of this build. */
    static final long FEATURES = OWN_IDS | DISKS | METADATA_5;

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
}
