package coterie.http.edge;

import coterie.text.NameSuggester;
import io.vertx.core.MultiMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports request headers that look like Coterie's but are unknown. A misspelt header silently
 * weakens a request, but rejecting it would break clients that work today. Thread-safe.
 */
final class UnknownHeaders {

    /** Keeps the response within the header buffers of proxies. */
    static final int MAX_REPORTED = 8;

    static final int MAX_NAME_LENGTH = 64;

    /** Keeps clients from filling the log and the heap. */
    static final int MAX_LOGGED = 100;

    private static final Logger LOG = LoggerFactory.getLogger(UnknownHeaders.class);
    private static final String IGNORED = "Coterie-Ignored";
    private static final String PREFIX = "coterie";

    private final List<String> knownHeaders;
    private final Set<String> logged = new HashSet<>();

    /**
     * @param routeHeaders the headers that the routes read, besides those that the edge reads
     */
    UnknownHeaders(List<CharSequence> routeHeaders) {
        this.knownHeaders =
                Stream.concat(
                                routeHeaders.stream(),
                                Stream.of(RequestTelemetry.EXPLAIN, BrowserGuard.CONSOLE))
                        .map(name -> name.toString().toLowerCase(Locale.ROOT))
                        .toList();
    }

    /** Names the request's unknown headers in the response, and logs each name once. */
    void report(MultiMap request, MultiMap response) {
        Set<String> unknown = null;
        for (Map.Entry<String, String> header : request) {
            String name = header.getKey();
            if (isUnknown(name)) {
                unknown = unknown == null ? new TreeSet<>() : unknown;
                unknown.add(name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH)));
                if (unknown.size() == MAX_REPORTED) {
                    break;
                }
            }
        }
        if (unknown != null) {
            response.set(IGNORED, String.join(", ", unknown));
            unknown.forEach(name -> logOnce(name.toLowerCase(Locale.ROOT)));
        }
    }

    /** Also catches an underscore for the hyphen, and a leading {@code X-}. */
    private boolean isUnknown(String name) {
        int start = name.regionMatches(true, 0, "x-", 0, 2) ? 2 : 0;
        return name.regionMatches(true, start, PREFIX, 0, PREFIX.length())
                && !knownHeaders.contains(name.toLowerCase(Locale.ROOT));
    }

    private synchronized void logOnce(String name) {
        if (logged.size() < MAX_LOGGED && logged.add(name)) {
            LOG.warn(
                    "ignoring the unknown request header '{}'; the nearest known one is '{}'",
                    name,
                    NameSuggester.nearest(name, knownHeaders));
        }
    }
}
