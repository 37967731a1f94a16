package coterie.http.edge;

import coterie.http.protocol.RequestRejectedException;
import coterie.text.NameSuggester;
import io.vertx.core.MultiMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Rejects request headers that look like Coterie's but are unknown, because a misspelt header would
 * silently weaken its request. Thread-safe.
 */
final class UnknownHeaders {

    /** Bounds the search for the nearest name, and the response. */
    static final int MAX_NAME_LENGTH = 64;

    private static final String PREFIX = "coterie";

    /** Maps each name in lower case to its documented spelling. */
    private final SortedMap<String, String> known = new TreeMap<>();

    /**
     * @param routeHeaders the headers that the routes read, besides those that the edge reads
     */
    UnknownHeaders(List<CharSequence> routeHeaders) {
        Stream.concat(
                        routeHeaders.stream(),
                        Stream.of(RequestTelemetry.EXPLAIN, BrowserGuard.CONSOLE))
                .map(CharSequence::toString)
                .forEach(name -> known.put(name.toLowerCase(Locale.ROOT), name));
    }

    /**
     * @throws RequestRejectedException naming the first unknown header
     */
    void reject(MultiMap request) {
        for (Map.Entry<String, String> header : request) {
            String name = header.getKey();
            if (isUnknown(name)) {
                String shown = name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH));
                throw RequestRejectedException.badRequest(
                        "'%s' is not a request header; did you mean '%s'?"
                                .formatted(shown, nearest(shown.toLowerCase(Locale.ROOT))));
            }
        }
    }

    /** Also catches a missing hyphen, an underscore in its place, and a leading {@code X-}. */
    private boolean isUnknown(String name) {
        int start = name.regionMatches(true, 0, "x-", 0, 2) ? 2 : 0;
        return name.regionMatches(true, start, PREFIX, 0, PREFIX.length())
                && !known.containsKey(name.toLowerCase(Locale.ROOT));
    }

    private String nearest(String name) {
        // A program that sends a strong key's version back wants a conditional write.
        if (name.equals("coterie-version")) {
            return "If-Match";
        }
        String nearest = NameSuggester.nearest(name, List.copyOf(known.keySet()));
        return known.getOrDefault(nearest, nearest);
    }
}
