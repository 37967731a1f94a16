package coterie.http.edge;

import coterie.replication.membership.metadata.Credential;
import coterie.replication.membership.metadata.Grant;
import io.vertx.core.http.HttpServerResponse;

/**
 * The checks that every request passes before its endpoint: origin, resource limits, authentication
 * and authorization.
 */
public record RequestFilter(BrowserGuard browsers, Authentication authentication) {

    void receive(HttpExchange exchange, RouterBuilder.Endpoint endpoint) {
        HttpServerResponse response = exchange.request().response();
        if (!exchange.framing().isMultiplexed()
                && !exchange.isOver()
                && response.writeQueueFull()) {
            awaitReader(exchange, endpoint);
            return;
        }
        exchange.framing().check(exchange.client());
        browsers.check(exchange.request());
        RequestTarget target = RequestTarget.of(exchange.request().uri());
        Problem rejection = exchange.client().rejection();
        if (rejection != null) {
            exchange.framing().announceEnd();
        }
        if (exchange.report().operation().need() == ApiOperation.RequiredRole.NOTHING) {
            endpoint.serve(exchange, target);
            return;
        }
        if (rejection != null) {
            throw new RequestRejectedException(rejection);
        }
        exchange.takePlace();
        if (exchange.report().operation().need() == ApiOperation.RequiredRole.DEFERRED) {
            endpoint.serve(exchange, target);
        } else {
            serveIfAllowed(exchange, target, endpoint);
        }
    }

    private void serveIfAllowed(
            HttpExchange exchange, RequestTarget target, RouterBuilder.Endpoint endpoint) {
        authentication.identify(
                exchange,
                caller -> {
                    exchange.report().askedBy(caller);
                    exchange.authorize(
                            current -> authorize(current, exchange.report().operation(), target));
                    endpoint.serve(exchange, target);
                });
    }

    /** A client that sends ahead and reads nothing would pile its answers up here. */
    private void awaitReader(HttpExchange exchange, RouterBuilder.Endpoint endpoint) {
        HttpServerResponse response = exchange.request().response();
        exchange.request().pause();
        response.closeHandler(_ -> exchange.abandon());
        response.drainHandler(_ -> {
            response.drainHandler(null).closeHandler(null);
            exchange.resume(() -> receive(exchange, endpoint));
        });
        if (exchange.client().share().bytesOut().tryTake(0) != null) {
            exchange.client().cutOff();
        }
    }

    private static void authorize(Credential caller, ApiOperation operation, RequestTarget target) {
        if (caller.may(Grant.Role.ADMIN, Grant.ALL)) {
            return;
        }
        switch (operation.need()) {
            case NOTHING, DEFERRED, ANY_ROLE -> {}
            case READ -> require(caller, Grant.Role.READ, KeyPath.subject(target.path()));
            case WRITE -> require(caller, Grant.Role.WRITE, KeyPath.subject(target.path()));
            case ADMIN -> require(caller, Grant.Role.ADMIN, KeyPath.subject(target.path()));
            case ADMIN_OF_ALL -> require(caller, Grant.Role.ADMIN, Grant.ALL);
        }
    }

    /**
     * Checks that the caller has a role on a bucket.
     *
     * @throws RequestRejectedException unless the caller has the role on the bucket
     */
    public static void require(HttpExchange exchange, Grant.Role role, String bucket) {
        exchange.authorize(caller -> require(caller, role, bucket));
    }

    private static void require(Credential caller, Grant.Role role, String bucket) {
        if (!caller.may(role, bucket)) {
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
