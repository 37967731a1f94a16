package coterie.cluster.transport;

import coterie.cluster.metadata.HostPort;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * One event loop's listener on the peer port. Vert.x distributes connections among all loops that
 * listen on the same port.
 */
final class PeerServer {

    /** The limit applies to each event loop. */
    static final int MAX_PENDING_HANDSHAKES = 128;

    private final ShardLoop loop;
    private final TransportContext transport;
    private final NetServer server;
    private final NonMemberRequestCounter requests = new NonMemberRequestCounter();
    private final Set<IncomingConnection> connections = new HashSet<>();
    private boolean closed;

    PeerServer(Vertx vertx, ShardLoop loop, TransportContext transport) {
        this.loop = loop;
        this.transport = transport;
        this.server = vertx.createNetServer(new NetServerOptions().setTcpNoDelay(true));
    }

    /** Binds the address, and returns the actual port. */
    Future<Integer> listen(HostPort address) {
        server.connectHandler(this::accept);
        Promise<Integer> boundPort = Promise.promise();
        loop.context()
                .runOnContext(_ ->
                        server.listen(Sockets.address(address))
                                .map(NetServer::actualPort)
                                .onComplete(boundPort));
        return boundPort.future();
    }

    private void accept(NetSocket socket) {
        IncomingConnection connection = new IncomingConnection(loop, socket, transport, requests);
        if (closed) {
            connection.close();
            return;
        }
        if (connections.stream().filter(IncomingConnection::isAwaitingHandshake).count()
                == MAX_PENDING_HANDSHAKES) {
            connection.rejectAsOverloaded(
                    MAX_PENDING_HANDSHAKES
                            + " connections are already waiting for their handshake");
            return;
        }
        connections.add(connection);
        connection.open(connections::remove);
    }

    /** Closes the connections of peers that have left, moved or were replaced. Thread-safe. */
    void closeRetired() {
        loop.context()
                .runOnContext(_ ->
                        List.copyOf(connections).stream()
                                .filter(IncomingConnection::isPeerRetired)
                                .forEach(IncomingConnection::close));
    }

    /** Stops listening, and closes all accepted connections. Thread-safe. */
    Future<Void> close() {
        return shutDown(IncomingConnection::close);
    }

    /** Like {@link #close}, but resets the connections as a process crash would. Thread-safe. */
    Future<Void> abort() {
        return shutDown(IncomingConnection::abort);
    }

    private Future<Void> shutDown(Consumer<IncomingConnection> close) {
        Promise<Void> done = Promise.promise();
        loop.context()
                .runOnContext(_ -> {
                    closed = true;
                    List.copyOf(connections).forEach(close);
                    server.close().onComplete(done);
                });
        return done.future();
    }
}
