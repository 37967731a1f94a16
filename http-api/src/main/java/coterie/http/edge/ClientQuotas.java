package coterie.http.edge;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.storage.memory.NodeMemory;
import coterie.storage.memory.Quota;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.Counter;
import io.netty.channel.Channel;
import io.vertx.core.MultiMap;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the connections, requests and bytes that clients use, in total and by address.
 * Thread-safe.
 */
final class ClientQuotas {

    /**
     * This many connections beyond the limit still get an error response, and can query the node's
     * health. Further ones are closed immediately.
     */
    private static final int MAX_EXCESS_CONNECTIONS = 64;

    /**
     * The quotas of one address, or of all clients. Headers are counted separately, so that
     * pipelined requests cannot use up the space for their own bodies.
     */
    record QuotaSet(
            Quota connections,
            Quota connectionBytes,
            Quota requests,
            Quota watchers,
            Quota headerBytes,
            Quota bytesIn,
            Quota bytesOut) {}

    /**
     * The client that a request counts against.
     *
     * @param isForwarded whether a trusted proxy reported the address
     */
    record Sender(String address, QuotaSet quotas, boolean isForwarded) {}

    private final ClientLimits limits;
    private final int maxValueBytes;
    private final QuotaSet nodeQuotas;
    private final Quota pooledHeaders;
    private final Quota excessConnections = new Quota("connections", MAX_EXCESS_CONNECTIONS);

    /** An entry lives as long as a connection or a request refers to it. */
    private final Cache<String, QuotaSet> quotasByAddress =
            Caffeine.newBuilder().weakValues().executor(Runnable::run).build();

    private final Counter forcedCloses;

    /**
     * @param maxValueBytes a request body of this size always fits the quota, however low the
     *     limits are
     */
    ClientQuotas(ClientLimits limits, NodeMemory memory, int maxValueBytes, Meters meters) {
        this.limits = limits;
        this.maxValueBytes = maxValueBytes;
        this.pooledHeaders = memory.headers();
        this.nodeQuotas =
                new QuotaSet(
                        new Quota("connections", limits.connections()),
                        memory.connections(),
                        new Quota("requests", limits.requests()),
                        new Quota("watchers", limits.watchers()),
                        new Quota("request header bytes", limits.bytes()),
                        memory.bodies(),
                        memory.responses());
        meters.gauge(
                "coterie.http.connections", "Client connections", nodeQuotas.connections()::used);
        meters.gauge(
                "coterie.http.connection.bytes",
                "Heap of client connections, their streams and their waiting requests",
                memory.connections()::used);
        meters.gauge(
                "coterie.http.watchers",
                "Requests that wait for a change",
                nodeQuotas.watchers()::used);
        meters.gauge(
                "coterie.http.held.bytes",
                "Bytes of requests and responses in flight",
                () ->
                        nodeQuotas.headerBytes().used()
                                + nodeQuotas.bytesIn().used()
                                + nodeQuotas.bytesOut().used());
        this.forcedCloses =
                meters.counter(
                        "coterie.http.cut.off",
                        "Connections closed for being too many or too slow");
    }

    /** The problem for an exhausted quota, or null if there is none. */
    static @Nullable Problem rejection(@Nullable Quota exhausted) {
        if (exhausted == null) {
            return null;
        }
        String owner = exhausted.isShare() ? "this client's address" : "the node";
        return Problem.of(
                        ProblemCode.OVERLOADED,
                        owner
                                + " has reached its limit of "
                                + exhausted.resource()
                                + "; try again later")
                .with("limit", exhausted.limit())
                .withHeader("Retry-After", "1");
    }

    /** Registers the connection on first use. It counts against the quotas until it is closed. */
    ClientConnection connectionOf(Channel channel) {
        ClientConnection existing = ClientConnection.attachedTo(channel);
        return existing == null ? register(channel) : existing;
    }

    private ClientConnection register(Channel channel) {
        InetAddress peer =
                channel.remoteAddress() instanceof InetSocketAddress remote
                        ? remote.getAddress()
                        : null;
        Sender direct = sender(peer == null ? "" : peer.getHostAddress(), false);
        boolean isProxy = peer != null && limits.trustedProxies().contains(peer);
        // A proxy's connections and unparsed headers belong to all of its clients.
        QuotaSet quotas = isProxy ? nodeQuotas : direct.quotas();
        Function<MultiMap, Sender> senders =
                headers -> isProxy ? forwardedSender(headers, direct) : direct;
        Problem rejection = rejection(quotas.connections().acquire(1));
        ClientConnection client =
                new ClientConnection(
                        channel,
                        senders,
                        quotas,
                        pooledHeaders,
                        limits.slowTimeout(),
                        forcedCloses);
        if (rejection != null) {
            client.rejectAndClose(rejection);
        }
        client.attach();
        if (rejection == null || excessConnections.acquire(1) == null) {
            Quota acquiredQuota = rejection == null ? quotas.connections() : excessConnections;
            var _ = channel.closeFuture().addListener(_ -> acquiredQuota.release(1));
        } else {
            client.forceClose();
        }
        return client;
    }

    private Sender forwardedSender(MultiMap headers, Sender proxy) {
        InetAddress client =
                limits.trustedProxies().clientIn(headers.getAll(TrustedProxies.HEADER));
        return client == null ? proxy : sender(client.getHostAddress(), true);
    }

    private Sender sender(String address, boolean isForwarded) {
        return new Sender(
                address, quotasByAddress.get(address, _ -> newClientQuotas()), isForwarded);
    }

    private QuotaSet newClientQuotas() {
        int percent = limits.clientPercent();
        return new QuotaSet(
                nodeQuotas.connections().newShare(percent, 1),
                nodeQuotas.connectionBytes().newShare(percent, 1),
                nodeQuotas.requests().newShare(percent, 1),
                nodeQuotas.watchers().newShare(percent, 1),
                nodeQuotas.headerBytes().newShare(percent, 1),
                nodeQuotas.bytesIn().newShare(percent, maxValueBytes),
                nodeQuotas.bytesOut().newShare(percent, 1));
    }
}
