package coterie.http.edge;

import coterie.cluster.membership.ClusterView;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.KeyPath;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.usage.RequestMeter;
import coterie.http.usage.UsageMeter;
import coterie.ring.ClusterId;
import coterie.storage.memory.NodeMemory;
import coterie.telemetry.Meters;
import coterie.telemetry.Spans;
import coterie.vertx.VertxInternals;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.util.NetUtil;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.JdkSSLEngineOptions;
import io.vertx.core.net.ServerSSLOptions;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP server's connection handling, limits and authentication. Requests pass the {@link
 * RequestFilter} on their way to the endpoints that an API adds to {@link #routes}.
 *
 * <p>One instance serves every event loop.
 */
public final class HttpEdge {

    /** The maximum total size of a request's headers. */
    public static final int MAX_HEADER_BYTES = 32 * 1024;

    /**
     * The maximum size of a request line. It fits a fully escaped key of 400 bytes, with a margin.
     */
    public static final int MAX_LINE_BYTES = 8 * 1024;

    /**
     * The maximum bytes read from a connection while a response is pending. Further pipelined data
     * waits in the socket buffers, so it neither fills the heap nor gets the client disconnected.
     */
    static final int READ_AHEAD_BYTES = 64 * 1024;

    private static final RecvByteBufAllocator READ_ALLOCATOR =
            new AdaptiveRecvByteBufAllocator(64, 2048, READ_AHEAD_BYTES).maxMessagesPerRead(1);

    /** How long to wait for the rest of an invalid request before responding. */
    private static final long LINGER_MILLIS = 50;

    private static final int MAX_STREAMS = 128;

    /**
     * A proxy resets a stream whenever the client of a watch leaves, so the default of 200 is too
     * low. The bound remains against floods of resets (CVE-2023-44487).
     */
    private static final int MAX_RESETS_PER_WINDOW = 10_000;

    private static final int RESET_WINDOW_SECONDS = 30;

    private final RequestMeter meter;
    private final AdmissionControl admission;
    private final RequestTelemetry.Sinks sinks;
    private final ClientQuotas clientQuotas;
    private final Vertx vertx;
    private final Duration idleTimeout;
    private final Router routes;
    private @Nullable RpcApi rpc;

    /**
     * @param vertx whose event loops serve the requests
     * @param headers the {@code Coterie-} headers that the routes read; others are rejected
     * @param spans where traces go, or null
     */
    public HttpEdge(
            Vertx vertx,
            ClusterView cluster,
            ClusterId bootstrapId,
            ClientLimits limits,
            NodeMemory memory,
            int maxValueBytes,
            AccessPolicy access,
            List<CharSequence> headers,
            Meters meters,
            @Nullable Spans spans) {
        this.vertx = vertx;
        this.idleTimeout = limits.idleTimeout();
        this.meter = new RequestMeter(meters);
        this.admission = new AdmissionControl(cluster, meter, VertxInternals.eventLoops(vertx));
        this.sinks =
                new RequestTelemetry.Sinks(
                        meter,
                        new UsageMeter(cluster),
                        cluster,
                        new ClusterHeader(cluster, bootstrapId),
                        spans);
        this.clientQuotas = new ClientQuotas(limits, memory, maxValueBytes, meters);
        RequestFilter filter =
                new RequestFilter(
                        access.hosts(),
                        limits.trustedProxies(),
                        new Authentication(vertx, cluster, access.rootTokens(), meters),
                        new UnknownHeaders(headers));
        this.routes = new Router(sinks, filter);
    }

    /**
     * Creates an unbound server for this API.
     *
     * @param tls null for plain HTTP
     * @param onConnection called for each new connection
     */
    public HttpServer createServer(
            @Nullable ServerSSLOptions tls, Consumer<HttpConnection> onConnection) {
        HttpServerOptions options =
                new HttpServerOptions()
                        .setMaxHeaderSize(MAX_HEADER_BYTES)
                        .setMaxInitialLineLength(MAX_LINE_BYTES)
                        .setHandle100ContinueAutomatically(false)
                        // A request to upgrade to HTTP/2 gets an HTTP/1.1 response,
                        // as RFC 9110, §7.8, allows.
                        .setHttp2ClearTextEnabled(false)
                        // With either kind of WebSocket compression, Netty closes a connection that
                        // has 128 pipelined requests.
                        .setPerFrameWebSocketCompressionSupported(false)
                        .setPerMessageWebSocketCompressionSupported(false)
                        .setCompressionSupported(false)
                        .setTcpNoDelay(true)
                        .setIdleTimeout(Math.toIntExact(idleTimeout.toMillis()))
                        .setIdleTimeoutUnit(TimeUnit.MILLISECONDS);
        if (tls != null) {
            options.setSsl(true)
                    // The key exchange would otherwise occupy the loop that renews the lease.
                    .setSslEngineOptions(new JdkSSLEngineOptions().setUseWorkerThread(true))
                    .setUseAlpn(true)
                    .setHttp2RstFloodMaxRstFramePerWindow(MAX_RESETS_PER_WINDOW)
                    .setHttp2RstFloodWindowDuration(RESET_WINDOW_SECONDS)
                    .setHttp2RstFloodWindowDurationTimeUnit(TimeUnit.SECONDS)
                    .setKeyCertOptions(tls.getKeyCertOptions())
                    .setTrustOptions(tls.getTrustOptions())
                    .setClientAuth(tls.getClientAuth())
                    .setEnabledSecureTransportProtocols(tls.getEnabledSecureTransportProtocols())
                    .setInitialSettings(
                            new Http2Settings()
                                    .setMaxConcurrentStreams(MAX_STREAMS)
                                    .setMaxHeaderListSize(MAX_HEADER_BYTES + MAX_LINE_BYTES));
        }
        return vertx.createHttpServer(options)
                .requestHandler(this::handle)
                .invalidRequestHandler(this::handleInvalid)
                .connectionHandler(connection -> {
                    Channel channel = VertxInternals.channel(connection);
                    channel.config().setRecvByteBufAllocator(READ_ALLOCATOR);
                    onConnection.accept(connection);
                    clientQuotas.connectionOf(channel).onHttpReady();
                });
    }

    /**
     * Registers a connection before anything is read from it, so that the limits also cover its TLS
     * handshake.
     */
    public void onAccepted(Channel channel) {
        channel.config().setRecvByteBufAllocator(READ_ALLOCATOR);
        clientQuotas.connectionOf(channel).onAccepted();
    }

    public int requestsInFlight() {
        return meter.requestsInFlight();
    }

    /** The number of responses that are not yet completely written to their sockets. */
    public int unsentResponses() {
        return meter.unsentResponses();
    }

    /** The router to which an API adds its paths, before any server is bound. */
    public Router routes() {
        return routes;
    }

    public RequestMeter meter() {
        return meter;
    }

    public UsageMeter usage() {
        return sinks.usage();
    }

    public AdmissionControl admission() {
        return admission;
    }

    /** Serves {@code POST /}. Must be called before any server is bound. */
    public void mount(RpcApi api) {
        rpc = api;
    }

    private @Nullable RpcApi rpcApiFor(HttpServerRequest request) {
        return request.method().equals(HttpMethod.POST) && "/".equals(request.path()) ? rpc : null;
    }

    private void handle(HttpServerRequest request) {
        RpcApi api = rpcApiFor(request);
        if (api == null) {
            replaceIpv6Host(request.headers());
            routes.handle(request);
        } else {
            handle(request, api);
        }
    }

    private void handle(HttpServerRequest request, RpcApi api) {
        String host = request.getHeader(HttpHeaders.HOST);
        replaceIpv6Host(request.headers());
        Router.Endpoint endpoint =
                (exchange, target) -> {
                    target.parseAllowedParameters(Set.of());
                    if (request.authority() == null) {
                        Router.rejectHost(exchange, target);
                    } else {
                        // HTTP/2 has an authority instead of the header.
                        api.serve(exchange, host == null ? request.authority().toString() : host);
                    }
                };
        ApiOperation operation = api.operation(request);
        HttpExchange exchange = new HttpExchange(request, operation, sinks);
        exchange.formatErrorsWith(api::reject);
        exchange.runGuarded(
                () -> routes.filter().receive(exchange, endpoint.withOptionsOf(operation)));
    }

    /**
     * Replaces an IPv6 Host with {@code [::1]}, because Vert.x rejects one with a zone or a mapped
     * IPv4 address ({@code [fe80::1%eth0]}, {@code [::ffff:10.0.0.1]}). No route depends on the
     * actual address.
     */
    private static void replaceIpv6Host(MultiMap headers) {
        String host = headers.get(HttpHeaders.HOST);
        int end = host == null || !host.startsWith("[") ? -1 : host.indexOf(']');
        if (end > 0 && NetUtil.isValidIpV6Address(host.substring(1, end))) {
            headers.set(HttpHeaders.HOST, "[::1]" + host.substring(end + 1));
        }
    }

    /** Responds to a request that cannot be parsed as HTTP, and then closes the connection. */
    private void handleInvalid(HttpServerRequest request) {
        Throwable cause = request.decoderResult().cause();
        Problem problem =
                switch (cause) {
                    case TooLongHttpLineException _ ->
                            KeyPath.tooLong("the request line", MAX_LINE_BYTES);
                    case TooLongHttpHeaderException _ ->
                            Problem.of(
                                            ProblemCode.HEADERS_TOO_LARGE,
                                            "the request headers exceed the limit of "
                                                    + MAX_HEADER_BYTES
                                                    + " bytes")
                                    .with("limit", MAX_HEADER_BYTES);
                    case null, default ->
                            Problem.badRequest(
                                    "this is not a well-formed HTTP request: " + reason(cause));
                };
        HttpExchange exchange = new HttpExchange(request, ApiOperation.OTHER, sinks);
        RpcApi api = rpcApiFor(request);
        if (api != null) {
            exchange.formatErrorsWith(api::reject);
        }
        exchange.framing().setConnectionClose();
        // Incoming data is discarded during the delay.
        // Closing immediately would reset the connection.
        exchange.context()
                .owner()
                .setTimer(
                        LINGER_MILLIS,
                        _ -> exchange.runGuarded(() -> exchange.sendProblem(problem)));
    }

    private static String reason(Throwable cause) {
        String message = cause == null ? null : cause.getMessage();
        return message == null ? "its request line or a header cannot be parsed" : message;
    }
}
