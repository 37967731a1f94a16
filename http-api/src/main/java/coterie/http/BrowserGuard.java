package coterie.http;

import io.netty.util.NetUtil;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.HostAndPort;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Refuses what a page of another origin has a browser send. Other clients send neither of the
 * headers by which browsers tell that.
 *
 * @param localHostsOnly whether public names are refused: a page whose name was turned to 127.0.0.1
 *     has this node's origin, and only its Host gives it away
 */
record BrowserGuard(boolean localHostsOnly) {

    private static final CharSequence SITE = HttpHeaders.createOptimized("Sec-Fetch-Site");

    /**
     * @throws RequestRefused where the request may be another page's
     */
    void check(HttpServerRequest request) {
        String site = request.getHeader(SITE);
        String origin = request.getHeader(HttpHeaders.ORIGIN);
        // A link from anywhere may open the console, whose page holds no data and cannot be framed.
        if (site != null
                && !site.equals("same-origin")
                && !site.equals("none")
                && !request.uri().equals("/")) {
            throw refused(
                    "Sec-Fetch-Site is '" + site + "', but cross-origin requests are not allowed");
        }
        // A proxy may have changed the Host, so the browser's own word counts where it gives one.
        if (site == null && origin != null && !isOwn(origin, request.authority())) {
            throw refused("Origin is '" + origin + "', but cross-origin requests are not allowed");
        }
        HostAndPort host = localHostsOnly ? request.authority() : null;
        if (host != null && !isLocal(host.host().toLowerCase(Locale.ROOT))) {
            throw refused(
                    "Host is '"
                            + host.host()
                            + "', but must be an address or a local name while connections.local-hosts-only is true");
        }
    }

    private static boolean isOwn(String origin, @Nullable HostAndPort host) {
        return host != null
                && (origin.equalsIgnoreCase("http://" + host)
                        || origin.equalsIgnoreCase("https://" + host));
    }

    /** Nobody can register these. */
    private static boolean isLocal(String host) {
        return NetUtil.isValidIpV4Address(host)
                || host.startsWith("[")
                || !host.contains(".")
                || host.endsWith(".localhost")
                || host.endsWith(".internal");
    }

    private static RequestRefused refused(String detail) {
        return new RequestRefused(Problem.of(ProblemCode.FORBIDDEN, detail));
    }
}
