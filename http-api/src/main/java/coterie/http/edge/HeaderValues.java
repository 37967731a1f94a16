package coterie.http.edge;

import coterie.http.protocol.Numbers;
import coterie.http.protocol.RequestRejectedException;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Parses header values, including the timeout and the conditions that any route may take. */
public final class HeaderValues {

    public static final CharSequence TIMEOUT_MS = HttpHeaders.createOptimized("Coterie-Timeout-Ms");

    /** The property is for tests of whole nodes, which must also pass on an overloaded machine. */
    static final int DEFAULT_TIMEOUT_MS = Integer.getInteger("coterie.internal.timeout-ms", 5_000);

    public static final int MAX_TIMEOUT_MS = 60_000;

    /** The value at which parsing saturates. It is above every allowed range. */
    private static final int SATURATED_VALUE = 1_000_000_000;

    /** The maximum length of invalid input that an error message quotes. */
    private static final int MAX_QUOTED_LENGTH = 80;

    private HeaderValues() {}

    /**
     * Parses the request's timeout.
     *
     * @throws RequestRejectedException if it is out of range
     */
    public static long timeoutNanos(MultiMap headers) {
        String timeout = singleValue(headers, TIMEOUT_MS);
        int millis =
                timeout == null
                        ? DEFAULT_TIMEOUT_MS
                        : parseInt(TIMEOUT_MS, timeout, "1 to " + MAX_TIMEOUT_MS);
        if (millis < 1 || millis > MAX_TIMEOUT_MS) {
            throw RequestRejectedException.badRequest(
                    TIMEOUT_MS + " is " + timeout + ", but must be from 1 to " + MAX_TIMEOUT_MS);
        }
        return TimeUnit.MILLISECONDS.toNanos(millis);
    }

    /**
     * The header's value, or null if it is absent. A repeated header is rejected, because picking
     * one value could give a guarantee that the client did not intend.
     */
    public static @Nullable String singleValue(MultiMap headers, CharSequence name) {
        String text = headers.get(name);
        if (text != null && headers.getAll(name).size() > 1) {
            throw RequestRejectedException.badRequest(name + " is given more than once");
        }
        return text;
    }

    /** Lower-cases a header's value, because keywords such as {@code quorum} match in any case. */
    public static String keyword(String text) {
        return text.toLowerCase(Locale.ROOT);
    }

    /** Returns null if the header is absent. */
    public static @Nullable Boolean parseBoolean(MultiMap headers, CharSequence name) {
        return parseBoolean(name, singleValue(headers, name));
    }

    public static @Nullable Boolean parseBoolean(CharSequence name, @Nullable String text) {
        if (text != null && !text.equalsIgnoreCase("true") && !text.equalsIgnoreCase("false")) {
            throw invalidValue(name, text, "true or false");
        }
        return text == null ? null : Boolean.valueOf(text);
    }

    /** Parses a decimal integer, saturating at {@link #SATURATED_VALUE}. */
    public static int parseInt(CharSequence header, String text, String allowed) {
        boolean negative = text.startsWith("-");
        int value = Numbers.parseNonNegative(negative ? text.substring(1) : text);
        if (value < 0) {
            throw invalidValue(header, text, allowed);
        }
        return (negative ? -1 : 1) * Math.min(value, SATURATED_VALUE);
    }

    public static RequestRejectedException invalidValue(
            CharSequence header, String text, String allowed) {
        return RequestRejectedException.badRequest(
                header + " is '" + text + "', but must be " + allowed);
    }

    /** Shortens a client's input for an error message. */
    public static String abbreviate(String text) {
        return text.length() > MAX_QUOTED_LENGTH
                ? text.substring(0, MAX_QUOTED_LENGTH) + "…"
                : text;
    }

    /** Whether {@code If-None-Match} lists this entity tag. */
    public static boolean matchesIfNoneMatch(HttpExchange exchange, String tag) {
        return matchesEntityTag(joinedValues(exchange, HttpHeaders.IF_NONE_MATCH), tag);
    }

    /**
     * Joins the values of a repeated list header (RFC 9110, §5.3). Returns null if the header is
     * absent.
     */
    public static @Nullable String joinedValues(HttpExchange exchange, CharSequence header) {
        String first = exchange.headers().get(header);
        if (first == null) {
            return null;
        }
        List<String> lines = exchange.headers().getAll(header);
        return lines.size() == 1 ? first : String.join(", ", lines);
    }

    /**
     * Whether a condition lists this entity tag. A {@code W/} prefix is ignored: nodes send no weak
     * tags, so it comes from a proxy that compressed the same value.
     *
     * @param condition the value of {@code If-Match} or {@code If-None-Match}, or null if the
     *     header is absent
     */
    public static boolean matchesEntityTag(@Nullable String condition, String tag) {
        return condition != null && (condition.strip().equals("*") || condition.contains(tag));
    }
}
