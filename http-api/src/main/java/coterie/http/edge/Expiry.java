package coterie.http.edge;

import coterie.cluster.api.Failure;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.ClusterVersion;
import coterie.http.protocol.Json;
import coterie.http.protocol.Problem;
import coterie.http.protocol.RequestRejectedException;
import coterie.storage.version.Value;
import coterie.text.Quantities;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The expiry that a write asks for: a time to live, a point in time, none, or the bucket's default.
 *
 * @param originalText the client's text, or empty for the bucket's default
 * @param ttlMillis the time to live, or 0 if there is none
 * @param expiresAtMillis the point in time, or {@link Value#NEVER}
 */
public record Expiry(String originalText, long ttlMillis, long expiresAtMillis) {
    public static final CharSequence TTL = RequestOption.TTL.header();
    public static final CharSequence EXPIRES = RequestOption.EXPIRES.header();

    public static final Expiry BUCKET_DEFAULT = new Expiry("", 0, Value.NEVER);

    /**
     * The expiry of the value that the write replaces, or the bucket's default if there is none.
     */
    public static final Expiry KEEP = new Expiry("keep", 0, Value.NEVER);

    private static final Pattern RFC_3339 =
            Pattern.compile(
                    "(?i)\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d{1,9})?(Z|[+-]\\d\\d:\\d\\d)");
    private static final Duration MIN_TTL = Duration.ofMillis(BucketProperties.MIN_TTL_MILLIS);
    private static final int MAX_UNEXPECTED_BODY_BYTES = 4_096;

    /** Parses the headers of a write. */
    public static Expiry of(MultiMap headers) {
        return parse(
                TTL,
                HeaderValues.singleValue(headers, TTL),
                EXPIRES,
                HeaderValues.singleValue(headers, EXPIRES));
    }

    /** Parses the headers of a touch (PATCH), which must have one of the two expiry headers. */
    public static Expiry ofTouch(MultiMap headers) {
        Expiry expiry = of(headers);
        if (expiry.equals(BUCKET_DEFAULT)) {
            throw RequestRejectedException.badRequest(
                    "PATCH changes a value's expiry, so it needs " + TTL + " or " + EXPIRES);
        }
        if (expiry.equals(KEEP)) {
            throw RequestRejectedException.badRequest(
                    TTL + " is 'keep', but PATCH changes nothing except the expiry");
        }
        return expiry;
    }

    /** Parses a pair of headers or fields, whose names appear in the error. */
    public static Expiry parse(
            CharSequence ttlName,
            @Nullable String ttl,
            CharSequence expiresAtName,
            @Nullable String expiresAt) {
        if (ttl != null && expiresAt != null) {
            throw RequestRejectedException.badRequest(
                    ttlName
                            + " and "
                            + expiresAtName
                            + " are both given, but a value has only one expiry");
        }
        if (ttl != null) {
            return ttl.equalsIgnoreCase(KEEP.originalText)
                    ? KEEP
                    : new Expiry(ttl, parseTtl(ttlName, ttl), Value.NEVER);
        }
        return expiresAt == null
                ? BUCKET_DEFAULT
                : new Expiry(expiresAt, 0, parseTime(expiresAtName, expiresAt));
    }

    /** The time to live in milliseconds, or 0 for {@code none}. */
    public static long parseTtl(CharSequence name, String text) {
        if (text.equalsIgnoreCase("none")) {
            return 0;
        }
        return Quantities.parseDurationBetween(text, MIN_TTL, Quantities.MAX_DURATION)
                .orElseThrow(() ->
                        invalid(name, text, "a duration from 1s to 36500d, such as 30m, or none"))
                .toMillis();
    }

    private static long parseTime(CharSequence name, String text) {
        long millis;
        try {
            millis =
                    RFC_3339.matcher(text).matches()
                            ? OffsetDateTime.parse(text).toInstant().toEpochMilli()
                            : -1;
        } catch (DateTimeException _) {
            millis = -1;
        }
        if (millis < 0 || millis > Value.MAX_EXPIRY_MILLIS) {
            throw invalid(
                    name, text, "an RFC 3339 time from 1970 to 9999, such as 2027-01-31T12:00:00Z");
        }
        return millis;
    }

    private static RequestRejectedException invalid(
            CharSequence name, String text, String allowed) {
        return HeaderValues.invalidValue(name, HeaderValues.abbreviate(text), allowed);
    }

    /**
     * Whether this is {@link #KEEP}.
     *
     * @throws RequestRejectedException if it is, but not all members understand that. The status is
     *     the one of a node that does not
     */
    public boolean keeps(ClusterView cluster) {
        if (equals(KEEP) && !cluster.metadata().supports(ClusterVersion.V0_11)) {
            throw RequestRejectedException.badRequest(
                    "the time to live 'keep' needs cluster version 0.11: finalize the upgrade");
        }
        return equals(KEEP);
    }

    /** The expiry time of a value that is written to the bucket now, or {@link Value#NEVER}. */
    public long resolve(ClusterView cluster, String bucket) {
        long ttl =
                originalText.isEmpty() || equals(KEEP)
                        ? cluster.metadata().bucket(bucket).ttlMillis()
                        : ttlMillis;
        if (ttl == 0) {
            return expiresAtMillis;
        }
        long nowMillis = cluster.clusterMillis();
        if (nowMillis == Value.NO_TIME || nowMillis + ttl > Value.MAX_EXPIRY_MILLIS) {
            throw new RequestRejectedException(
                    Problem.notReady(Failure.NotReady.NO_CLUSTER_TIME.reason()));
        }
        return nowMillis + ttl;
    }

    /** Adds the value's expiry time to the response, if it has one. */
    public static void addResponseHeader(HttpExchange exchange, @Nullable Value value) {
        addResponseHeader(exchange, value == null ? Value.NEVER : value.expiresAtMillis());
    }

    public static void addResponseHeader(HttpExchange exchange, long expiresAtMillis) {
        if (expiresAtMillis != Value.NEVER) {
            exchange.header(EXPIRES, Json.formatTime(expiresAtMillis));
        }
    }

    /** Runs the task once the request has ended without a body. */
    public static void requireEmptyBodyThenRun(HttpExchange exchange, Runnable task) {
        String length = exchange.headers().get(HttpHeaders.CONTENT_LENGTH);
        requireEmpty(length == null ? 0 : Long.parseLong(length.strip()));
        BodyReader.read(
                exchange,
                MAX_UNEXPECTED_BODY_BYTES,
                body -> {
                    requireEmpty(body.length);
                    task.run();
                });
    }

    private static void requireEmpty(long bodyBytes) {
        if (bodyBytes > 0) {
            throw RequestRejectedException.badRequest(
                    "PATCH has a body of "
                            + bodyBytes
                            + " bytes, but changes only the expiry; use PUT to change the value");
        }
    }
}
