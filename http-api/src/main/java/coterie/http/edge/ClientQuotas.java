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
     * So many connections beyond the limit are told why, and asked for the node's health; further
     * ones are just closed.
     */
    private static final int MAX_SURPLUS = 64;

    /**
     * The quotas of one address, or of all clients. Headers are counted separately, so that
     * pipelined requests cannot use up the space for their own bodies.
     */
    record Share(
            Quota connections,
            Quota requests,
            Quota watchers,
            Quota heads,
            Quota bytesIn,
            Quota bytesOut) {}

    private record Account(Share share, int connections) {}

    private final ClientLimits limits;
    private final int valueBytes;
    private final Share all;
    private final Quota surplus = new Quota("connections", MAX_SURPLUS);
    private final Map<String, Account> accounts = new ConcurrentHashMap<>();
    private final Counter cutOff;

    /**
     * @param valueBytes for which there is room whatever the limits say
     */
    ClientQuotas(ClientLimits limits, int valueBytes, Meters meters) {
        this.limits = limits;
        this.valueBytes = valueBytes;
        this.all =
                new Share(
                        new Quota("connections", limits.connections()),
                        new Quota("requests", limits.requests()),
                        new Quota("watchers", limits.watchers()),
                        new Quota("request header bytes", limits.bytes()),
                        new Quota("request body bytes", Math.max(valueBytes, limits.bytes())),
                        new Quota("response bytes", limits.bytes()));
        meters.gauge("coterie.http.connections", "Client connections", all.connections()::used);
        meters.gauge(
                "coterie.http.watchers", "Requests that wait for a change", all.watchers()::used);
        meters.gauge(
                "coterie.http.held.bytes",
                "Bytes of requests and responses in flight",
                () -> all.heads().used() + all.bytesIn().used() + all.bytesOut().used());
        this.cutOff =
                meters.counter(
                        "coterie.http.cut.off",
                        "Connections closed for being too many or too slow");
    }

    /** A connection counts from the first time that it is asked for until it is closed. */
    ClientConnection of(Channel channel) {
        ClientConnection known = ClientConnection.on(channel);
        return known == null ? count(channel) : known;
    }

    private ClientConnection count(Channel channel) {
        String address =
                channel.remoteAddress() instanceof InetSocketAddress remote
                        ? remote.getAddress().getHostAddress()
                        : "";
        Share share =
                accounts.compute(
                                address,
                                (_, known) ->
                                        known == null
                                                ? new Account(part(), 1)
                                                : new Account(
                                                        known.share(), known.connections() + 1))
                        .share();
        Problem rejection = share.connections().tryTake(1);
        ClientConnection client =
                new ClientConnection(channel, address, share, limits.slowTimeout(), cutOff);
        client.attach();
        if (rejection != null) {
            client.condemn(rejection);
        }
        var _ =
                channel.closeFuture()
                        .addListener(_ ->
                                accounts.computeIfPresent(
                                        address,
                                        (_, known) ->
                                                known.connections() == 1
                                                        ? null
                                                        : new Account(
                                                                share, known.connections() - 1)));
        if (rejection == null || surplus.tryTake(1) == null) {
            Quota taken = rejection == null ? share.connections() : surplus;
            var _ = channel.closeFuture().addListener(_ -> taken.giveBack(1));
        } else {
            client.cutOff();
        }
        return client;
    }

    private Share part() {
        int percent = limits.clientPercent();
        return new Share(
                all.connections().part(percent, 1),
                all.requests().part(percent, 1),
                all.watchers().part(percent, 1),
                all.heads().part(percent, 1),
                all.bytesIn().part(percent, valueBytes),
                all.bytesOut().part(percent, 1));
    }
}
