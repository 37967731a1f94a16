package coterie.http;

import coterie.http.Routes.Served;
import coterie.replication.api.KeyValueStore;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongRequest;
import coterie.replication.cluster.ClusterChanges;
import coterie.replication.cluster.ClusterView;
import coterie.replication.lock.GivenTokens;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.util.NetUtil;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.impl.ConnectionBase;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Where requests come in, and the table of all paths.
 *
 * <p>One instance serves every event loop.
 */
public final class HttpApi {

    /** The most bytes of a request's headers together. */
    public static final int MAX_HEADER_BYTES = 32 * 1024;

    /** The most bytes of a request line: a key of 400 bytes, each escaped, and room. */
    static final int MAX_LINE_BYTES = 8 * 1024;

    /**
     * The most bytes that a connection is read ahead of the answer that is due on it. What a client
     * sends beyond waits in the sockets, so that nobody fills the memory with requests and nobody
     * is cut off for being ahead.
     */
    static final int READ_AHEAD_BYTES = 64 * 1024;

    private static final RecvByteBufAllocator READS =
            new AdaptiveRecvByteBufAllocator(64, 2048, READ_AHEAD_BYTES).maxMessagesPerRead(1);

    /** How long what is still on its way is awaited before an invalid request is answered. */
    private static final long LINGER_MILLIS = 50;

    private static final CharSequence OPENAPI_TYPE =
            HttpHeaders.createOptimized("application/json");

    private final Gate gate;
    private final RequestMeter meter;
    private final KeyRoutes keys;
    private final ListRoute list;
    private final TransactionRoutes transactions;
    private final BucketRoutes bucketRoutes;
    private final ClusterRoutes clusterRoutes;
    private final MemberRoutes memberRoutes;
    private final RepairRoutes repairRoutes;
    private final NodeRoutes nodeRoutes;
    private final byte[] openApi = openApi();
    private final Vertx vertx;
    private final Duration idleTimeout;
    private final Router router;

    /**
     * What the routes need of the node.
     *
     * @param store where values are read and written
     * @param strong the strong keys
     * @param maxValueBytes the most bytes of a value
     * @param maxBodyBytes how many bytes of bodies may be held at once
     * @param idleTimeout how long a connection may be silent; longer than any request may take
     */
    public record Parts(
            KeyValueStore store,
            StrongKeys strong,
            ClusterView cluster,
            ClusterChanges changes,
            ClusterId clusterId,
            MemberAddresses addresses,
            NodeStatus status,
            RepairStatus repair,
            Gate gate,
            PrometheusMeterRegistry registry,
            int maxValueBytes,
            long maxBodyBytes,
            Duration idleTimeout) {}

    /**
     * @param vertx whose event loops serve the requests
     */
    public HttpApi(Vertx vertx, Parts parts) {
        this.gate = parts.gate();
        this.meter = new RequestMeter(parts.registry());
        BodyBudget budget = new BodyBudget(parts.maxBodyBytes());
        AdmissionControl admission = new AdmissionControl(meter);
        ContentReader contents = new ContentReader(parts.maxValueBytes(), budget);
        this.keys = new KeyRoutes(parts.store(), parts.cluster(), meter, admission, contents);
        this.list = new ListRoute(parts.store(), parts.cluster());
        int strongBytes = Math.min(parts.maxValueBytes(), StrongRequest.MAX_VALUE_BYTES);
        StrongAdmission fenced = new StrongAdmission(admission, new GivenTokens(parts.strong()));
        StrongRoutes strong =
                new StrongRoutes(
                        parts.strong(),
                        list,
                        meter,
                        fenced,
                        new ContentReader(strongBytes, budget));
        this.transactions =
                new TransactionRoutes(parts.strong(), meter, fenced, budget, strongBytes);
        ChangeProgress progress = new ChangeProgress(parts.cluster(), System::nanoTime);
        progress.show(parts.registry());
        this.clusterRoutes =
                new ClusterRoutes(
                        parts.cluster(),
                        parts.changes(),
                        parts.clusterId(),
                        parts.addresses(),
                        progress);
        Proposals proposals = new Proposals(parts.cluster(), parts.changes());
        this.bucketRoutes = new BucketRoutes(parts.cluster(), proposals, budget);
        this.memberRoutes = new MemberRoutes(parts.cluster(), proposals, parts.status(), budget);
        NodeId self = parts.cluster().self();
        this.repairRoutes = new RepairRoutes(parts.cluster(), parts.repair(), parts.registry());
        repairRoutes.show(parts.registry());
        this.nodeRoutes =
                new NodeRoutes(
                        self,
                        parts.status(),
                        repairRoutes,
                        new StrongGauges(parts.cluster(), parts.strong()),
                        gate,
                        meter,
                        parts.registry());
        this.vertx = vertx;
        this.idleTimeout = parts.idleTimeout();
        LockRoutes locks =
                new LockRoutes(new LockLoop(vertx, parts.strong()), meter, admission, budget, gate);
        this.router = router(vertx, strong, locks);
    }

    /**
     * A server for this API, which is still to be bound.
     *
     * @param opened told of each connection
     */
    public HttpServer server(Consumer<HttpConnection> opened) {
        HttpServerOptions options =
                new HttpServerOptions()
                        .setMaxHeaderSize(MAX_HEADER_BYTES)
                        .setMaxInitialLineLength(MAX_LINE_BYTES)
                        .setHandle100ContinueAutomatically(false)
                        // Who asks to go on in HTTP/2 is answered in HTTP/1.1, as RFC 9110, §7.8,
                        // allows.
                        .setHttp2ClearTextEnabled(false)
                        // With either, Netty closes a connection that is 128 requests ahead.
                        .setPerFrameWebSocketCompressionSupported(false)
                        .setPerMessageWebSocketCompressionSupported(false)
                        .setCompressionSupported(false)
                        .setTcpNoDelay(true)
                        .setIdleTimeout(Math.toIntExact(idleTimeout.toMillis()))
                        .setIdleTimeoutUnit(TimeUnit.MILLISECONDS);
        return vertx.createHttpServer(options)
                .requestHandler(this::handle)
                .invalidRequestHandler(this::handleInvalid)
                .connectionHandler(connection -> {
                    if (connection instanceof ConnectionBase base) {
                        base.channel().config().setRecvByteBufAllocator(READS);
                    }
                    opened.accept(connection);
                });
    }

    /** How many requests have begun and not ended. */
    public int running() {
        return meter.running();
    }

    /** How many answers are on their way out. */
    public int leaving() {
        return meter.leaving();
    }

    private Router router(Vertx vertx, StrongRoutes strong, LockRoutes locks) {
        Routes routes = new Routes(vertx, meter);
        // Patterns are tried in this order; values make up nearly all of the load.
        routes.at(
                "/v1/kv/{bucket}/{key}",
                Served.reads(whileOpen(keys::get)),
                Served.on(HttpMethod.PUT, whileOpen(keys::put)),
                Served.on(HttpMethod.DELETE, whileOpen(keys::delete)));
        strong(routes, strong);
        routes.at("/v1/kv/{bucket}", Served.reads(whileOpen(list::list)));
        routes.at(
                "/v1/buckets/{bucket}",
                Served.reads(bucketRoutes::get),
                Served.on(HttpMethod.PUT, whileOpen(bucketRoutes::put)));
        routes.at("/v1/cluster", Served.reads(bare(clusterRoutes::cluster)));
        routes.at("/v1/cluster/ring", Served.reads(bare(clusterRoutes::ring)));
        routes.at("/v1/cluster/preference-list", Served.reads(clusterRoutes::preferenceList));
        routes.at(
                "/v1/cluster/members/{id}",
                Served.on(HttpMethod.PATCH, whileOpen(memberRoutes::patch)));
        routes.at(
                "/v1/cluster/members/{id}/leave",
                Served.on(HttpMethod.POST, whileOpen(memberRoutes::leave)));
        routes.at(
                "/v1/cluster/members/{id}/remove",
                Served.on(HttpMethod.POST, whileOpen(memberRoutes::remove)));
        routes.at(
                "/v1/cluster/members/{id}/replace",
                Served.on(HttpMethod.POST, whileOpen(memberRoutes::replace)));
        routes.at(
                "/v1/cluster/cancel", Served.on(HttpMethod.POST, whileOpen(memberRoutes::cancel)));
        routes.at(
                "/v1/cluster/accept-loss",
                Served.on(HttpMethod.POST, whileOpen(memberRoutes::acceptLoss)));
        routes.at("/v1/node", Served.reads(bare(nodeRoutes::node)));
        routes.at(
                "/v1/anti-entropy",
                Served.reads(bare(repairRoutes::antiEntropy)),
                Served.on(HttpMethod.POST, bare(repairRoutes::startRound)));
        routes.at("/v1/hints", Served.reads(bare(repairRoutes::hints)));
        routes.at("/health/live", Served.reads(bare(nodeRoutes::live)));
        routes.at("/health/ready", Served.reads(bare(nodeRoutes::ready)));
        routes.at("/metrics", Served.reads(bare(nodeRoutes::metrics)));
        routes.at(
                "/openapi.json",
                Served.reads(bare(exchange -> exchange.end(200, OPENAPI_TYPE, openApi))));
        routes.at("/", Served.later(HttpMethod.GET, HttpMethod.HEAD));
        locks(routes, locks);
        return routes.router();
    }

    private void locks(Routes routes, LockRoutes locks) {
        routes.at(
                "/v1/locks/{id}",
                Served.on(HttpMethod.POST, whileOpen(locks::take)),
                Served.on(HttpMethod.PUT, whileOpen(locks::renew)),
                Served.on(HttpMethod.DELETE, whileOpen(locks::release)));
    }

    private void strong(Routes routes, StrongRoutes strong) {
        routes.at(
                "/v1/strong/{bucket}/{key}",
                Served.reads(whileOpen(strong::get)),
                Served.on(HttpMethod.PUT, whileOpen(strong::put)),
                Served.on(HttpMethod.DELETE, whileOpen(strong::delete)));
        routes.at("/v1/strong/{bucket}", Served.reads(whileOpen(strong::list)));
        routes.at(
                "/v1/transactions/{id}",
                Served.on(HttpMethod.PUT, whileOpen(transactions::transact)));
        routes.at("/v1/snapshot", Served.on(HttpMethod.POST, whileOpen(transactions::snapshot)));
    }

    /** What is served, each route by the name of its path. */
    List<Route> routes() {
        return router.getRoutes();
    }

    private void handle(HttpServerRequest request) {
        simplifyHost(request.headers());
        router.handle(request);
    }

    /**
     * Vert.x refuses a Host with a zone or a mapped IPv4 address ({@code [fe80::1%eth0]}, {@code
     * [::ffff:10.0.0.1]}). Nothing here depends on which it is.
     */
    private static void simplifyHost(MultiMap headers) {
        String host = headers.get(HttpHeaders.HOST);
        int end = host == null || !host.startsWith("[") ? -1 : host.indexOf(']');
        if (end > 0 && NetUtil.isValidIpV6Address(host.substring(1, end))) {
            headers.set(HttpHeaders.HOST, "[::1]" + host.substring(end + 1));
        }
    }

    private Routes.Endpoint whileOpen(Routes.Endpoint endpoint) {
        return (exchange, target) -> {
            String closed = gate.closedBecause();
            if (closed == null) {
                endpoint.serve(exchange, target);
                return;
            }
            if (gate.isDraining()) {
                exchange.header(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
            }
            exchange.problem(Problem.notReady(closed));
        };
    }

    /** An endpoint that knows no query parameters. */
    private static Routes.Endpoint bare(Consumer<Exchange> endpoint) {
        return (exchange, target) -> {
            target.parameters(Set.of());
            endpoint.accept(exchange);
        };
    }

    /** Answers what is not HTTP as this server takes it. The connection is closed afterwards. */
    private void handleInvalid(HttpServerRequest request) {
        Throwable cause = request.decoderResult().cause();
        Problem problem =
                switch (cause) {
                    case TooLongHttpLineException _ ->
                            KeyPath.tooLong("the request line", MAX_LINE_BYTES);
                    case TooLongHttpHeaderException _ ->
                            Problem.of(
                                            ProblemCode.HEADERS_TOO_LARGE,
                                            "the request's headers are too large: at most "
                                                    + MAX_HEADER_BYTES
                                                    + " bytes together")
                                    .with("limit", MAX_HEADER_BYTES);
                    case null, default ->
                            Problem.badRequest(
                                    "this is not a well-formed HTTP request: " + reason(cause));
                };
        Exchange exchange = new Exchange(request, meter);
        exchange.header(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
        // What is still on its way is read and dropped meanwhile; a close at once would reset the
        // connection.
        exchange.context()
                .owner()
                .setTimer(LINGER_MILLIS, _ -> exchange.attempt(() -> exchange.problem(problem)));
    }

    private static String reason(Throwable cause) {
        String message = cause == null ? null : cause.getMessage();
        return message == null ? "its first line or a header cannot be read" : message;
    }

    private static byte[] openApi() {
        try (InputStream in = HttpApi.class.getResourceAsStream("openapi.json")) {
            if (in == null) {
                throw new IllegalStateException("openapi.json is missing from the build");
            }
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
