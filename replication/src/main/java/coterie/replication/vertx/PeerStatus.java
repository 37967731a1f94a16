package coterie.replication.vertx;

import coterie.replication.agreed.HostPort;
import coterie.ring.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How the transport stands with a member.
 *
 * @param id its name
 * @param address where it is looked for
 * @param connected whether a connection to it stands
 * @param tried whether an attempt to connect has ended, in whatever way; a starting node waits for
 *     this
 * @param httpAddress where it says that clients find it, null until its first handshake
 * @param incarnations those of its storage shards at its last handshake, empty until the first
 * @param knowsOwnIds whether it understands an agreement on the cluster's own id
 * @param knowsDisks whether it understands an agreement on the members' disks
 * @param knowsNewestFormat whether it understands the newest format of the cluster metadata
 * @param refusal why it would not talk to this node at the last attempt, or null where it did, or
 *     did not answer
 * @param refusalDetail what it said then, for an operator
 */
public record PeerStatus(
        NodeId id,
        HostPort address,
        boolean connected,
        boolean tried,
        @Nullable HostPort httpAddress,
        List<Long> incarnations,
        boolean knowsOwnIds,
        boolean knowsDisks,
        boolean knowsNewestFormat,
        @Nullable RefusalReason refusal,
        String refusalDetail) {}
