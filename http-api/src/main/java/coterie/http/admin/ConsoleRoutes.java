package coterie.http.admin;

import coterie.console.ConsoleFile;
import coterie.http.edge.BrowserGuard;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.protocol.Problem;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import io.vertx.core.http.HttpHeaders;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Serves the web console's static files at {@code /} and {@code /console}. They contain no data, so
 * they need no access token.
 */
public final class ConsoleRoutes {

    private static final String CONTENT_SECURITY_POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
                    + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

    private static final Pattern ACCEPTS_GZIP =
            Pattern.compile("(?i)\\bgzip\\b(?!\\s*;\\s*q=0(\\.0*)?\\s*(,|$))");

    private ConsoleRoutes() {}

    public static void file(HttpExchange exchange, RequestTarget target) {
        target.parseAllowedParameters(Set.of());
        String path = target.path();
        String name =
                path.equals("/")
                        ? ConsoleFile.INDEX_PAGE
                        : path.substring(path.lastIndexOf('/') + 1);
        exchange.runBlocking(() -> ConsoleFile.named(name), file -> send(exchange, path, file));
    }

    private static void send(HttpExchange exchange, String path, @Nullable ConsoleFile file) {
        if (file == null) {
            throw new RequestRejectedException(
                    Problem.notFound("the console has no file '" + path + "'"));
        }
        String encodings = HeaderValues.joinedValues(exchange, HttpHeaders.ACCEPT_ENCODING);
        boolean useGzip = encodings != null && ACCEPTS_GZIP.matcher(encodings).find();
        String etag = "\"" + file.digest() + (useGzip ? "-gzip\"" : "\"");
        exchange.entityTag(etag)
                .header(HttpHeaders.VARY, HttpHeaders.ACCEPT_ENCODING)
                .header(BrowserGuard.CONTENT_SECURITY_POLICY, CONTENT_SECURITY_POLICY);
        if (HeaderValues.matchesIfNoneMatch(exchange, etag)) {
            exchange.end(304);
        } else if (useGzip) {
            exchange.header(HttpHeaders.CONTENT_ENCODING, "gzip")
                    .end(200, file.contentType(), file.gzipped());
        } else {
            exchange.end(200, file.contentType(), file.uncompressed());
        }
    }
}
