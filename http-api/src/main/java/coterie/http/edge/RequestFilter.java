package coterie.http.edge;

import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.features.strong.transaction.OnceRecords;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.KeyPath;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import io.vertx.core.http.HttpServerResponse;
import java.util.function.Predicate;

/**
 * The checks that every request passes before its endpoint: origin, host, header names, resource
 * limits, authentication and authorization.
 */
public final class RequestFilter {

    private final HostCheck hosts;
    private final TrustedProxies proxies;
    private final Authentication authentication;
    private final UnknownHeaders unknownHeaders;

    RequestFilter(
            HostCheck hosts,
            TrustedProxies proxies,
            Authentication authentication,
            UnknownHeaders unknownHeaders) {
        this.hosts = hosts;
        this.proxies = proxies;
        this.authentication = authentication;
        this.unknownHeaders = unknownHeaders;
    }

    public Authentication authentication() {
        return authentication;
    }

    void receive(HttpExchange exchange, Router.Endpoint endpoint) {
        HttpServerResponse response = exchange.request().response();
        if (!exchange.framing().isMultiplexed()
                && !exchange.isDone()
                && response.writeQueueFull()) {
            pauseUntilWritable(exchange, endpoint);
            return;
        }
        exchange.framing().check(exchange.client());
        BrowserGuard.check(exchange.request());
        if (needsHostCheck(exchange)) {
            hosts.check(exchange.request().authority());
        }
        RequestTarget target = RequestTarget.of(exchange.request().uri());
        Problem rejection = exchange.client().rejection();
        if (rejection != null) {
            exchange.framing().setConnectionClose();
        }
        unknownHeaders.reject(exchange.headers());

        if (exchange.telemetry().operation().requiredRole() == ApiOperation.RequiredRole.NONE) {
            endpoint.serve(exchange, target);
            return;
        }
        if (rejection != null) {
            throw new RequestRejectedException(rejection);
        }
        if (exchange.framing().isMultiplexed()) {
            exchange.client().requireRoomForStream();
        }
        exchange.acquireRequestSlot();
        if (exchange.telemetry().operation().requiredRole() == ApiOperation.RequiredRole.DEFERRED) {
            endpoint.serve(exchange, target);
        } else {
            serveIfAllowed(exchange, target, endpoint);
        }
    }

    /**
     * Over TLS, a browser compares the page's name with the certificate. The health routes are
     * exempt, because load balancers call them under any name, and they never need a token.
     */
    private boolean needsHostCheck(HttpExchange exchange) {
        return hosts.isUnconditional()
                || (!exchange.request().isSSL()
                        && authentication.mayBeAnonymous(exchange)
                        && !isHealthCheck(exchange.request().uri())
                        && !proxies.contains(exchange.request().connection().remoteAddress()));
    }

    private static boolean isHealthCheck(String uri) {
        return uri.equals("/health/live")
                || uri.equals("/health/ready")
                || uri.startsWith("/health/ready?");
    }

    private void serveIfAllowed(
            HttpExchange exchange, RequestTarget target, Router.Endpoint endpoint) {
        authentication.identify(
                exchange,
                caller -> {
                    exchange.telemetry().setCaller(caller);
                    exchange.authorize(current ->
                            authorize(current, exchange.telemetry().operation(), target));
                    endpoint.serve(exchange, target);
                });
    }

    /**
     * Applies backpressure, because the responses of a client that pipelines without reading would
     * accumulate in memory. Closes the connection if the response quota is already exceeded, which
     * acquiring 0 bytes checks.
     */
    private void pauseUntilWritable(HttpExchange exchange, Router.Endpoint endpoint) {
        HttpServerResponse response = exchange.request().response();
        exchange.request().pause();
        response.closeHandler(_ -> exchange.abandon());
        response.drainHandler(_ -> {
            response.drainHandler(null).closeHandler(null);
            exchange.resume(() -> receive(exchange, endpoint));
        });
        if (exchange.sender().quotas().bytesOut().acquire(0) != null) {
            exchange.client().forceClose();
        }
    }

    private static void authorize(Credential caller, ApiOperation operation, RequestTarget target) {
        if (caller.allows(Grant.Role.ADMIN, Grant.ALL)) {
            return;
        }
        switch (operation.requiredRole()) {
            case NONE, DEFERRED, ANY_ROLE -> {}
            case READ -> {
                String bucket = KeyPath.targetBucket(target.path());
                // The route decides whether the key is one of the caller's own records.
                if (operation != ApiOperation.STRONG_GET || !bucket.equals(OnceRecords.BUCKET)) {
                    requireRole(caller, roleFor(Grant.Role.READ, bucket), bucket);
                }
            }
            case WRITE -> {
                String bucket = KeyPath.targetBucket(target.path());
                requireRole(caller, roleFor(Grant.Role.WRITE, bucket), bucket);
            }
            case ADMIN ->
                    requireRole(caller, Grant.Role.ADMIN, KeyPath.targetBucket(target.path()));
            case BACKUP -> requireRole(caller, Grant.Role.BACKUP, Grant.ALL);
            case CLUSTER_ADMIN -> requireRole(caller, Grant.Role.ADMIN, Grant.ALL);
        }
    }

    /**
     * Checks that the caller has a role on a bucket.
     *
     * @throws RequestRejectedException unless the caller has the role on the bucket
     */
    public static void requireRole(HttpExchange exchange, Grant.Role role, String bucket) {
        exchange.authorize(caller -> requireRole(caller, roleFor(role, bucket), bucket));
    }

    /** Checks that the caller passes the test, and otherwise names the role that it lacks. */
    public static void requireRoleUnless(
            HttpExchange exchange,
            Predicate<Credential> isAllowed,
            Grant.Role role,
            String bucket) {
        exchange.authorize(caller -> {
            if (!isAllowed.test(caller)) {
                requireRole(caller, role, bucket);
            }
        });
    }

    /** The bucket of {@link OnceRecords} as a whole has the records of all callers. */
    private static Grant.Role roleFor(Grant.Role usual, String bucket) {
        return bucket.equals(OnceRecords.BUCKET) ? Grant.Role.ADMIN : usual;
    }

    private static void requireRole(Credential caller, Grant.Role role, String bucket) {
        if (!caller.allows(role, bucket)) {
            String detail =
                    "this request requires the role "
                            + role
                            + ":"
                            + bucket
                            + ", but '"
                            + caller.name()
                            + "' has "
                            + caller.grants();
            throw new RequestRejectedException(
                    caller.name().equals(Credential.ANONYMOUS)
                            ? Authentication.unauthorized(detail)
                            : Problem.of(ProblemCode.FORBIDDEN, detail));
        }
    }
}
