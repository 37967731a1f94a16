package coterie.http.admin;

import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/** Looks up the {@code HOST:PORT} addresses of members, as known to this node. Thread-safe. */
public interface MemberAddresses {

    /** The member's address for clients, or null if the member has not announced it yet. */
    @Nullable String http(NodeId member);

    /** This node's configured zone. The zones of other members come from the ring. */
    String localZone();

    /** The member's address for peers, or null if it is unknown. */
    @Nullable String peer(NodeId member);
}
