package coterie.server;

import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.cluster.transport.PeerTransport;
import coterie.cluster.transport.status.PeerStatus;
import coterie.config.NodeIdentity;
import coterie.http.admin.MemberAddresses;
import coterie.node.Node;
import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * Looks up member addresses in the cluster metadata. Until the metadata has an initial member's
 * client address, it uses the address that the member itself advertises.
 */
final class KnownAddresses implements MemberAddresses {

    private final NodeIdentity identity;
    private final MemberAddress ownAddress;
    private final Node node;
    private final PeerTransport transport;

    KnownAddresses(
            NodeIdentity identity, MemberAddress ownAddress, Node node, PeerTransport transport) {
        this.identity = identity;
        this.ownAddress = ownAddress;
        this.node = node;
        this.transport = transport;
    }

    @Override
    public @Nullable String http(NodeId member) {
        MemberAddress registered = node.metadata().addresses().get(member);
        HostPort http = registered == null ? null : registered.http();
        if (http != null) {
            return http.toString();
        }
        if (member.equals(identity.id())) {
            return String.valueOf(ownAddress.http());
        }
        for (PeerStatus peer : transport.peers()) {
            HostPort address = peer.httpAddress();
            if (peer.id().equals(member) && address != null) {
                return address.toString();
            }
        }
        return null;
    }

    @Override
    public String localZone() {
        return identity.zone();
    }

    @Override
    public @Nullable String peer(NodeId member) {
        MemberAddress registered = node.metadata().addresses().get(member);
        return registered == null ? null : registered.peer().toString();
    }
}
