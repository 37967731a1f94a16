package coterie.config;

import coterie.cluster.metadata.HostPort;
import coterie.ring.NodeId;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Stream;

/**
 * Debian and cloud-init map a machine's own name to 127.0.1.1, so listening on that name hides a
 * node.
 */
public final class HostNames {
    private HostNames() {}

    /** Whether the host may mean another address on its own machine than elsewhere. */
    public static boolean isAmbiguous(String host) {
        return !host.matches("(?i)[0-9.]+|.*:.*|(.*[.-])?localhost(\\.localdomain)?\\.?");
    }

    /** Warns about each port that such a name confines to loopback. Blocks. */
    public static List<String> warnings(NodeIdentity node) {
        return Stream.concat(
                        warning(node.id(), Setting.HTTP, node.http()),
                        warning(node.id(), Setting.PEER, node.peer()))
                .toList();
    }

    private static Stream<String> warning(NodeId node, Setting setting, HostPort address) {
        InetAddress resolved =
                isAmbiguous(address.host())
                        ? new InetSocketAddress(address.host(), 0).getAddress()
                        : null;
        if (resolved == null || !resolved.isLoopbackAddress()) {
            return Stream.empty();
        }
        return Stream.of(
                ("Other machines cannot reach the %2$s port of %1$s, because on its host"
                                + " %3$s is the loopback address %4$s. Set %2$s to 0.0.0.0:%5$s"
                                + " and advertise-%2$s to %3$s:%5$s, or correct /etc/hosts."
                                + " See docs/production.md#host-names.")
                        .formatted(
                                node,
                                setting.key(),
                                address.host(),
                                resolved.getHostAddress(),
                                address.port()));
    }
}
