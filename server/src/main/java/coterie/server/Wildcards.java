package coterie.server;

import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.config.NodeIdentity;
import coterie.ring.NodeId;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Replaces a host such as 0.0.0.0, which on another machine would mean that machine itself. */
final class Wildcards {

    private Wildcards() {}

    /**
     * Returns the addresses to advertise. A wildcard for peers becomes the address from which this
     * machine reaches the other members, and one for clients becomes the peer host.
     *
     * @param defaultPeer the peer address, unless {@code advertise-peer} is set
     */
    static MemberAddress resolve(
            NodeIdentity identity, HostPort defaultPeer, Map<NodeId, MemberAddress> members) {
        HostPort peer = Objects.requireNonNullElse(identity.advertisePeer(), defaultPeer);
        if (peer.isWildcard()) {
            peer =
                    new HostPort(
                            localAddressTowards(otherMembers(identity, members)).getHostAddress(),
                            peer.port());
        }
        HostPort http = Objects.requireNonNullElse(identity.advertiseHttp(), identity.http());
        return new MemberAddress(
                peer, http.isWildcard() ? new HostPort(peer.host(), http.port()) : http);
    }

    /** The settings take precedence, because they may be newer than the metadata. */
    private static List<HostPort> otherMembers(
            NodeIdentity identity, Map<NodeId, MemberAddress> members) {
        Map<NodeId, HostPort> known = new TreeMap<>(identity.initialMembers());
        members.forEach((id, address) -> known.putIfAbsent(id, address.peer()));
        known.remove(identity.id());
        List<HostPort> addresses = new ArrayList<>(known.values());
        NodeIdentity.Join join = identity.join();
        if (join != null) {
            addresses.addFirst(join.contact());
        }
        addresses.removeIf(HostPort::isWildcard);
        return addresses;
    }

    /** Returns a loopback address only if no target needs another one. */
    private static InetAddress localAddressTowards(List<HostPort> targets) {
        InetAddress loopback = null;
        for (HostPort target : targets) {
            // Connecting a UDP socket selects a route, and sends nothing.
            try (DatagramSocket socket = new DatagramSocket(null)) {
                socket.connect(new InetSocketAddress(target.host(), target.port()));
                InetAddress local = socket.getLocalAddress();
                if (local.isLoopbackAddress()) {
                    loopback = local;
                } else if (!local.isAnyLocalAddress()) {
                    return local;
                }
            } catch (IOException _) {
                // This target has no address or no route, but the next one may.
            }
        }
        return loopback == null ? firstInterfaceAddress() : loopback;
    }

    private static InetAddress firstInterfaceAddress() {
        try {
            return NetworkInterface.networkInterfaces()
                    .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(address ->
                            !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                    .min(Comparator.comparing(address -> !(address instanceof Inet4Address)))
                    .orElseGet(InetAddress::getLoopbackAddress);
        } catch (SocketException _) {
            return InetAddress.getLoopbackAddress();
        }
    }
}
