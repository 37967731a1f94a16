package coterie.http.edge;

import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.Problem;
import coterie.http.protocol.RequestTarget;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Builds the Vert.x Web router. It maps each path and method to an endpoint, and all other requests
 * to a problem.
 *
 * <p>Raw paths are matched, because {@code a//b} and {@code ../x} are valid keys. The patterns are
 * regular expressions without groups. The router would decode whatever a group, a {@code
 * :parameter} or a {@code *} matches, and reject malformed escapes with its own error. With a
 * literal path, it would treat {@code /v1/node/} as {@code /v1/node}.
 */
public final class RouterBuilder {

    /**
     * The pattern for each path placeholder. A key is everything after the slash that ends the
     * bucket.
     */
    private static final Map<String, String> PLACEHOLDER_PATTERNS =
            Map.of("{bucket}", "[^/]*", "{key}", "(?s:.*)", "{id}", "[^/]+", "{name}", "(?s:.+)");

    private static final String METHODS = "methods";

    private final Router router;
    private final RequestTelemetry.Sinks sinks;
    private final RequestFilter filter;

    /** Handles a request, or throws {@code RequestRejectedException}. */
    @FunctionalInterface
    public interface Endpoint {
        void serve(HttpExchange exchange, RequestTarget target);

        /** Rejects the {@link RequestOption}s on which this operation does not act. */
        default Endpoint withOptionsOf(ApiOperation operation) {
            return (exchange, target) -> {
                RequestOption.rejectUnused(operation, exchange.headers());
                serve(exchange, target);
            };
        }
    }

    /** The endpoint for some methods of a path. */
    public record MethodBinding(
            List<HttpMethod> methods, ApiOperation operation, Endpoint endpoint) {

        public static MethodBinding on(
                HttpMethod method, ApiOperation operation, Endpoint endpoint) {
            return new MethodBinding(List.of(method), operation, endpoint);
        }

        public static MethodBinding onGetOrHead(ApiOperation operation, Endpoint endpoint) {
            return new MethodBinding(List.of(HttpMethod.GET, HttpMethod.HEAD), operation, endpoint);
        }
    }

    RouterBuilder(Vertx vertx, RequestTelemetry.Sinks sinks, RequestFilter filter) {
        this.router = Router.router(vertx);
        this.sinks = sinks;
        this.filter = filter;
        router.errorHandler(404, handler(ApiOperation.OTHER, RouterBuilder::notFound));
        router.errorHandler(400, handler(ApiOperation.OTHER, RouterBuilder::rejectUnroutable));
        router.errorHandler(
                500,
                routing ->
                        new HttpExchange(routing.request(), ApiOperation.OTHER, sinks)
                                .handleFailure(routing.failure()));
    }

    private static void notFound(HttpExchange exchange, RequestTarget target) {
        exchange.sendProblem(Problem.notFound("there is no path '" + target.path() + "' here"));
    }

    /**
     * Responds to a request that the router rejects before matching, because its path is empty or
     * it has no valid Host (RFC 9112, §3.2).
     */
    static void rejectUnroutable(HttpExchange exchange, RequestTarget target) {
        if (target.path().isEmpty()) {
            notFound(exchange, target);
            return;
        }
        String host = exchange.headers().get(HttpHeaders.HOST);
        exchange.sendProblem(
                Problem.badRequest(
                        host == null
                                ? "the Host header is missing"
                                : "Host is '"
                                        + host
                                        + "', but must be a host with an optional port"));
    }

    /**
     * Adds a path. Methods without a binding get {@code 405}.
     *
     * @param path as in {@code openapi.json}, with placeholders in braces
     */
    public void at(String path, MethodBinding... bindings) {
        Map<HttpMethod, Handler<RoutingContext>> handlers = new LinkedHashMap<>();
        for (MethodBinding binding : bindings) {
            ApiOperation operation = binding.operation();
            Handler<RoutingContext> handler =
                    handler(operation, binding.endpoint().withOptionsOf(operation));
            binding.methods().forEach(method -> handlers.put(method, handler));
        }
        String allow =
                handlers.keySet().stream().map(HttpMethod::name).collect(Collectors.joining(", "));
        Handler<RoutingContext> notAllowed =
                handler(
                        ApiOperation.OTHER,
                        (exchange, _) ->
                                exchange.sendProblem(
                                        Problem.methodNotAllowed(exchange.method().name(), allow)));
        // With a route for each method, the router would match the pattern once for each.
        route(path)
                .putMetadata(METHODS, handlers.keySet())
                .handler(routing ->
                        handlers.getOrDefault(routing.request().method(), notAllowed)
                                .handle(routing));
    }

    /** The methods for which a route has an endpoint. */
    public static Set<HttpMethod> methodsOf(Route route) {
        return route.getMetadata(METHODS);
    }

    private Route route(String path) {
        String pattern = path.replace(".", "\\.");
        for (Map.Entry<String, String> placeholder : PLACEHOLDER_PATTERNS.entrySet()) {
            pattern = pattern.replace(placeholder.getKey(), placeholder.getValue());
        }
        return router.routeWithRegex(pattern).setName(path).useNormalizedPath(false);
    }

    private Handler<RoutingContext> handler(ApiOperation operation, Endpoint endpoint) {
        return routing -> {
            HttpExchange exchange = new HttpExchange(routing.request(), operation, sinks);
            exchange.runGuarded(() -> filter.receive(exchange, endpoint));
        };
    }

    public RequestFilter filter() {
        return filter;
    }

    /** The router, to be used once every path has been added. Safe from any event loop. */
    public Router router() {
        return router;
    }
}
