package coterie.server;

import coterie.cluster.metadata.HostPort;
import coterie.config.NodeIdentity;
import coterie.server.directory.StartException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/**
 * Picks a free client port if the configured port is 0. The port is picked before the node listens
 * on it, because the node advertises its client address from its first message.
 */
final class EphemeralPort {

    private EphemeralPort() {}

    /** Returns the identity with HTTP port 0 replaced by a free port. */
    static NodeIdentity assign(NodeIdentity identity) throws StartException {
        HostPort http = identity.http();
        if (http.port() != 0) {
            return identity;
        }
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(http.host(), 0));
            return identity.withHttpPort(socket.getLocalPort());
        } catch (IOException e) {
            throw new StartException(
                    "cannot listen for clients at " + http + ": " + e.getMessage(), e);
        }
    }
}
