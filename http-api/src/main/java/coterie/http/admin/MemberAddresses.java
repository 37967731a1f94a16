package coterie.http.admin;

import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/** Looks up the {@code HOST:PORT} addresses of members, as known to this node. Thread-safe. */
public interface MemberAddresses {

    /** Where clients find it, or null while its node has not said so yet. */
    @Nullable String http(NodeId member);

    /**
     * What this node shares its fate with, as its operator says. Other members' zones come with the
     * ring's changes.
     */
    String localZone();

    /** Where peers find it, or null while that is unknown. */
    @Nullable String peer(NodeId member);
}
