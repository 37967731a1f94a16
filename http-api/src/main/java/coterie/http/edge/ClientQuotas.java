package coterie.http.edge;

import coterie.telemetry.Meters;
import io.micrometer.core.instrument.Counter;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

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
            Quota requests,
            Quota watchers,
            Quota headerBytes,
            Quota bytesIn,
            Quota bytesOut) {}

    private record AddressUsage(QuotaSet quotas, int connections) {}

    private final ClientLimits limits;
    private final int maxValueBytes;
    private final QuotaSet nodeQuotas;
    private final Quota excessConnections = new Quota("connections", MAX_EXCESS_CONNECTIONS);
    private final Map<String, AddressUsage> usageByAddress = new ConcurrentHashMap<>();
    private final Counter forcedCloses;

    /**
     * @param maxValueBytes a request body of this size always fits the quota, however low the
     *     limits are
     */
    ClientQuotas(ClientLimits limits, int maxValueBytes, Meters meters) {
        this.limits = limits;
        this.maxValueBytes = maxValueBytes;
        this.nodeQuotas =
                new QuotaSet(
                        new Quota("connections", limits.connections()),
                        new Quota("requests", limits.requests()),
                        new Quota("watchers", limits.watchers()),
                        new Quota("request header bytes", limits.bytes()),
                        new Quota("request body bytes", Math.max(maxValueBytes, limits.bytes())),
                        new Quota("response bytes", limits.bytes()));
        meters.gauge(
                "coterie.http.connections", "Client connections", nodeQuotas.connections()::used);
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

    /** Registers the connection on first use. It counts against the quotas until it is closed. */
    ClientConnection connectionOf(Channel channel) {
        ClientConnection existing = ClientConnection.attachedTo(channel);
        return existing == null ? register(channel) : existing;
    }

    private ClientConnection register(Channel channel) {
        String address =
                channel.remoteAddress() instanceof InetSocketAddress remote
                        ? remote.getAddress().getHostAddress()
                        : "";
        QuotaSet quotas =
                usageByAddress
                        .compute(
                                address,
                                (_, existing) ->
                                        existing == null
                                                ? new AddressUsage(newClientQuotas(), 1)
                                                : new AddressUsage(
                                                        existing.quotas(),
                                                        existing.connections() + 1))
                        .quotas();
        Problem rejection = quotas.connections().acquireOrGetRejection(1);
        ClientConnection client =
                new ClientConnection(channel, address, quotas, limits.slowTimeout(), forcedCloses);
        client.attach();
        if (rejection != null) {
            client.rejectAndClose(rejection);
        }
        var _ =
                channel.closeFuture()
                        .addListener(_ ->
                                usageByAddress.computeIfPresent(
                                        address,
                                        (_, existing) ->
                                                existing.connections() == 1
                                                        ? null
                                                        : new AddressUsage(
                                                                quotas,
                                                                existing.connections() - 1)));
        if (rejection == null || excessConnections.acquireOrGetRejection(1) == null) {
            Quota acquiredQuota = rejection == null ? quotas.connections() : excessConnections;
            var _ = channel.closeFuture().addListener(_ -> acquiredQuota.release(1));
        } else {
            client.forceClose();
        }
        return client;
    }

    private QuotaSet newClientQuotas() {
        int percent = limits.clientPercent();
        return new QuotaSet(
                nodeQuotas.connections().newChild(percent, 1),
                nodeQuotas.requests().newChild(percent, 1),
                nodeQuotas.watchers().newChild(percent, 1),
                nodeQuotas.headerBytes().newChild(percent, 1),
                nodeQuotas.bytesIn().newChild(percent, maxValueBytes),
                nodeQuotas.bytesOut().newChild(percent, 1));
    }
}
