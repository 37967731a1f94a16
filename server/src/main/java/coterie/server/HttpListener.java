package coterie.server;

import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.NameLookup;
import coterie.cluster.transport.ShardLoop;
import coterie.cluster.transport.Sockets;
import coterie.http.edge.HttpEdge;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServer;
import io.vertx.core.net.ServerSSLOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Listens on a node's client port, with one HTTP server per event loop. The servers share the port.
 */
final class HttpListener {

    /** How long in-flight requests may take to complete during shutdown. */
    static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

    /** How much longer clients may take to receive the responses. */
    private static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(60);

    private final HttpEdge api;
    private final @Nullable ServerSSLOptions tls;
    private final List<HttpServer> servers = new ArrayList<>();
    private final Set<HttpConnection> connections = ConcurrentHashMap.newKeySet();

    HttpListener(HttpEdge api, @Nullable ServerSSLOptions tls) {
        this.tls = tls;
        this.api = api;
    }

    /** Binds the port on the first {@code count} event loops, and returns the port number. */
    Future<Integer> listen(HostPort address, List<ShardLoop> loops, int count) {
        return NameLookup.SYSTEM
                .resolve(address, loops.getFirst().context())
                .compose(resolved -> bind(resolved, loops, count));
    }

    private Future<Integer> bind(HostPort address, List<ShardLoop> loops, int count) {
        Context firstLoop = loops.getFirst().context();
        Future<Integer> boundPort =
                listen(address, firstLoop)
                        .onSuccess(port ->
                                AcceptNotifyingTransport.of(firstLoop.owner())
                                        .setAcceptListener(port, api::onAccepted));
        for (ShardLoop loop : loops.subList(1, count)) {
            boundPort =
                    boundPort.compose(
                            port -> listen(new HostPort(address.host(), port), loop.context()));
        }
        return boundPort;
    }

    private Future<Integer> listen(HostPort address, Context loop) {
        Promise<Integer> boundPort = Promise.promise();
        loop.runOnContext(_ -> {
            HttpServer server = api.createServer(tls, this::onConnection);
            synchronized (servers) {
                servers.add(server);
            }
            server.listen(Sockets.address(address))
                    .map(HttpServer::actualPort)
                    .onComplete(boundPort);
        });
        return boundPort.future();
    }

    private void onConnection(HttpConnection connection) {
        connections.add(connection);
        connection.closeHandler(_ -> connections.remove(connection));
    }

    /** New connections get these certificates. */
    Future<Void> updateCertificates(ServerSSLOptions renewed) {
        synchronized (servers) {
            return Future.join(
                            servers.stream()
                                    .map(server -> server.updateSSLOptions(renewed, true))
                                    .toList())
                    .mapEmpty();
        }
    }

    /** Waits until in-flight requests have completed and their responses have been sent. */
    void drain() throws InterruptedException {
        awaitZero(api::requestsInFlight, RESPONSE_TIMEOUT);
        awaitZero(api::unsentResponses, DELIVERY_TIMEOUT);
    }

    private static void awaitZero(IntSupplier remaining, Duration timeout)
            throws InterruptedException {
        long startNanos = System.nanoTime();
        while (remaining.getAsInt() > 0 && System.nanoTime() - startNanos < timeout.toNanos()) {
            Thread.sleep(5);
        }
    }

    /**
     * Closes the port, and closes each connection when its request completes or the timeout
     * expires.
     */
    Future<Void> shutdown(Duration timeout) {
        synchronized (servers) {
            return Future.join(servers.stream().map(server -> server.shutdown(timeout)).toList())
                    .mapEmpty();
        }
    }

    /** Resets all client connections, as a process crash would. */
    void abort() {
        for (HttpConnection connection : connections) {
            reset(VertxInternals.channel(connection));
        }
    }

    private static void reset(Channel channel) {
        try {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
        } catch (ChannelException _) {
            return; // already closed
        }
        var _ = channel.close();
    }
}
