package coterie.replication.vertx;

import coterie.replication.agreed.HostPort;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a node says of itself in a handshake.
 *
 * @param founded the id of the cluster's founding
 * @param node its name
 * @param loop which of its loops speaks, from 0
 * @param loops how many it has
 * @param incarnations those of its storage shards, in the shards' order
 * @param epoch the ring that it goes by
 * @param peerAddress where peers find it
 * @param httpAddress where clients find it
 * @param frameBytes the longest frame that it takes
 * @param features a bit for each optional ability; unknown ones mean nothing
 * @param founders what its list of founders comes to
 * @param life the random name of its process's life, or 0 where it does not say
 * @param clusterId what the cluster has agreed on as its own id, or null where it does not know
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
        FoundersMarks founders,
        long life,
        @Nullable ClusterId clusterId) {

    /** It understands an agreement on the cluster's own id. */
    static final long OWN_IDS = 1;

    /** It understands an agreement on the members' disks. */
    static final long DISKS = 2;

    /** Its operator keeps the way back open, so nothing new is to be agreed on yet. */
    static final long HOLDS_UPGRADE = 4;

    /** It understands cluster metadata of format 5. */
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
                FoundersMarks.UNKNOWN,
                0,
                null);
    }
}
