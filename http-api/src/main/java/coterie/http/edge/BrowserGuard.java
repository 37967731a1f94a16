package coterie.http.edge;

import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.HostAndPort;
import org.jspecify.annotations.Nullable;

/**
 * Rejects cross-origin requests from browsers. Other clients send neither of the headers that
 * identify such requests.
 */
public final class BrowserGuard {

    public static final CharSequence CONTENT_SECURITY_POLICY =
            HttpHeaders.createOptimized("Content-Security-Policy");

    private static final CharSequence SEC_FETCH_SITE =
            HttpHeaders.createOptimized("Sec-Fetch-Site");
    private static final CharSequence CONTENT_TYPE_OPTIONS =
            HttpHeaders.createOptimized("X-Content-Type-Options");
    private static final CharSequence NO_SNIFF = HttpHeaders.createOptimized("nosniff");
    private static final CharSequence RESOURCE_POLICY =
            HttpHeaders.createOptimized("Cross-Origin-Resource-Policy");
    private static final CharSequence SAME_ORIGIN = HttpHeaders.createOptimized("same-origin");

    /**
     * Marks the console's requests. A page of another origin can add a header only after a CORS
     * preflight, which no node grants.
     */
    static final CharSequence CONSOLE = HttpHeaders.createOptimized("Coterie-Console");

    private BrowserGuard() {}

    /**
     * Keeps other origins from embedding a response as a script or an image. Over plain HTTP such a
     * request has no header by which it could be rejected.
     */
    static void addSecurityHeaders(MultiMap response) {
        response.set(CONTENT_TYPE_OPTIONS, NO_SNIFF).set(RESOURCE_POLICY, SAME_ORIGIN);
    }

    /**
     * @throws RequestRejectedException if the request may come from a page of another origin
     */
    static void check(HttpServerRequest request) {
        String site = request.getHeader(SEC_FETCH_SITE);
        String origin = request.getHeader(HttpHeaders.ORIGIN);
        // A link from anywhere may open the console, whose page holds no data and cannot be framed.
        if (site != null
                && !site.equals("same-origin")
                && !site.equals("none")
                && (!request.uri().equals("/") || request.method().equals(HttpMethod.POST))) {
            throw rejected(
                    "Sec-Fetch-Site is '" + site + "', but cross-origin requests are not allowed");
        }
        // A proxy may have rewritten Host,
        // so Origin is compared with it only if Sec-Fetch-Site is absent.
        if (site == null
                && origin != null
                && !isSameOrigin(origin, request.authority())
                && !isConsoleRequest(request)) {
            throw rejected(
                    "Origin is '"
                            + origin
                            + "' and Host is '"
                            + request.authority()
                            + "', but cross-origin requests are not allowed; a proxy must pass on"
                            + " the client's Host, including the port");
        }
    }

    /** Browsers also send Origin for the console's own modules, which contain no data. */
    private static boolean isConsoleRequest(HttpServerRequest request) {
        return request.headers().contains(CONSOLE) || request.uri().startsWith("/console/");
    }

    private static boolean isSameOrigin(String origin, @Nullable HostAndPort host) {
        return host != null
                && (origin.equalsIgnoreCase("http://" + host)
                        || origin.equalsIgnoreCase("https://" + host));
    }

    private static RequestRejectedException rejected(String detail) {
        return new RequestRejectedException(Problem.of(ProblemCode.FORBIDDEN, detail));
    }
}
