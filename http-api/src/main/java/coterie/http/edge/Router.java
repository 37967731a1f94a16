package coterie.http.edge;

import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.Problem;
import coterie.http.protocol.RequestTarget;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Maps each path and method to an endpoint, and all other requests to a problem. It is safe on any
 * event loop once every path has been added.
 */
public final class Router {

    private static final Handler NOT_FOUND = new Handler(ApiOperation.OTHER, Router::notFound);
    private static final Handler NO_HOST = new Handler(ApiOperation.OTHER, Router::rejectHost);

    private final List<Route> routes = new ArrayList<>();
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

    record Handler(ApiOperation operation, Endpoint endpoint) {}

    /** A path, with the handler of each method. */
    public record Route(PathPattern path, Map<HttpMethod, Handler> handlers, Handler notAllowed) {
        public Set<HttpMethod> methods() {
            return handlers.keySet();
        }
    }

    Router(RequestTelemetry.Sinks sinks, RequestFilter filter) {
        this.sinks = sinks;
        this.filter = filter;
    }

    void handle(HttpServerRequest request) {
        Handler handler = find(request);
        HttpExchange exchange = new HttpExchange(request, handler.operation(), sinks);
        exchange.runGuarded(() -> filter.receive(exchange, handler.endpoint()));
    }

    private Handler find(HttpServerRequest request) {
        String path = Objects.requireNonNullElse(request.path(), "");
        if (request.authority() == null && request.version() != HttpVersion.HTTP_1_0) {
            return NO_HOST;
        }
        for (int i = 0; i < routes.size(); i++) {
            Route route = routes.get(i);
            if (route.path().matches(path)) {
                return route.handlers().getOrDefault(request.method(), route.notAllowed());
            }
        }
        return NOT_FOUND;
    }

    private static void notFound(HttpExchange exchange, RequestTarget target) {
        exchange.sendProblem(Problem.notFound("there is no path '" + target.path() + "' here"));
    }

    /** Responds to a request without a valid Host (RFC 9112, §3.2). */
    static void rejectHost(HttpExchange exchange, RequestTarget target) {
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
     * Adds a path, which is tried after the earlier ones. Methods without a binding get {@code
     * 405}.
     *
     * @param path as in {@code openapi.json}, with placeholders in braces
     */
    public void at(String path, MethodBinding... bindings) {
        Map<HttpMethod, Handler> handlers = new LinkedHashMap<>();
        for (MethodBinding binding : bindings) {
            ApiOperation operation = binding.operation();
            Handler handler = new Handler(operation, binding.endpoint().withOptionsOf(operation));
            binding.methods().forEach(method -> handlers.put(method, handler));
        }
        String allow =
                handlers.keySet().stream().map(HttpMethod::name).collect(Collectors.joining(", "));
        Endpoint notAllowed =
                (exchange, _) ->
                        exchange.sendProblem(
                                Problem.methodNotAllowed(exchange.method().name(), allow));
        routes.add(
                new Route(
                        PathPattern.of(path),
                        handlers,
                        new Handler(ApiOperation.OTHER, notAllowed)));
    }

    public RequestFilter filter() {
        return filter;
    }

    public List<Route> all() {
        return List.copyOf(routes);
    }
}
