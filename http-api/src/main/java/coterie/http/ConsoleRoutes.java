package coterie.http;

import coterie.console.ConsoleFile;
import coterie.storage.version.Content;
import io.vertx.core.http.HttpHeaders;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * {@code /} and {@code /console}: the page's files, which need no token since they hold no data.
 */
final class ConsoleRoutes {

    private static final CharSequence POLICY =
            HttpHeaders.createOptimized("Content-Security-Policy");

    private static final String OWN_FILES_ALONE =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
                    + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

    /** Browsers run nothing that has exactly one of these types. */
    private static final Set<String> INERT =
            Set.of("application/json", "application/octet-stream", "text/plain");

    private static final Pattern TAKES_GZIP =
            Pattern.compile("(?i)\\bgzip\\b(?!\\s*;\\s*q=0(\\.0*)?\\s*(,|$))");

    private ConsoleRoutes() {}

    static void file(HttpExchange exchange, RequestTarget target) {
        target.parameters(Set.of());
        String path = target.path();
        String name =
                path.equals("/") ? ConsoleFile.PAGE : path.substring(path.lastIndexOf('/') + 1);
        exchange.afterBlocking(() -> ConsoleFile.named(name), file -> send(exchange, path, file));
    }

    private static void send(HttpExchange exchange, String path, @Nullable ConsoleFile file) {
        if (file == null) {
            throw new RequestRefused(Problem.notFound("the console has no file '" + path + "'"));
        }
        String encodings = ReadAnswer.listed(exchange, HttpHeaders.ACCEPT_ENCODING);
        boolean packs = encodings != null && TAKES_GZIP.matcher(encodings).find();
        String tag = "\"" + file.digest() + (packs ? "-gzip\"" : "\"");
        exchange.tag(tag)
                .header(HttpHeaders.VARY, HttpHeaders.ACCEPT_ENCODING)
                .header(POLICY, OWN_FILES_ALONE);
        if (ReadAnswer.isKnown(exchange, tag)) {
            exchange.end(304);
        } else if (packs) {
            exchange.header(HttpHeaders.CONTENT_ENCODING, "gzip")
                    .end(200, file.contentType(), file.packed());
        } else {
            exchange.end(200, file.contentType(), file.plain());
        }
    }

    /**
     * Answers with a client's value. A browser that opens a stored page gives it no origin, or its
     * scripts could take the console's token.
     */
    static void endSandboxed(HttpExchange exchange, Content value) {
        if (!INERT.contains(value.contentType())) {
            exchange.header(POLICY, "sandbox");
        }
        exchange.end(200, value.contentType(), value.bytes());
    }
}
