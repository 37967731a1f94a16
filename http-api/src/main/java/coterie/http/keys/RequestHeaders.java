package coterie.http.keys;

import coterie.cluster.api.WriteOptions;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.ClusterView;
import coterie.console.UsageReport.Kind;
import coterie.http.edge.HeaderValues;
import coterie.http.protocol.Json;
import coterie.http.protocol.Problem;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.usage.Use;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.Attempt;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import java.math.BigInteger;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The consistency options and timeout in a request's headers.
 *
 * @param n the requested N, or null for the bucket's
 * @param requiredReplicas the R of a read or the W of a write, or null for the bucket's
 * @param kind the requested kind of quorum, or null for the bucket's
 * @param context the opaque context, or null
 * @param timeoutNanos the time after which the request fails
 * @param overlaps whether a read must overlap the bucket's writes
 * @param write all options of a write, after {@link #withWriteOptions}
 */
public record RequestHeaders(
        @Nullable Integer n,
        @Nullable ReplicaCount requiredReplicas,
        Quorum.@Nullable Kind kind,
        @Nullable String context,
        long timeoutNanos,
        boolean overlaps,
        WriteOptions write) {

    public static final CharSequence N = HttpHeaders.createOptimized("Coterie-N");
    public static final CharSequence R = HttpHeaders.createOptimized("Coterie-R");
    public static final CharSequence W = HttpHeaders.createOptimized("Coterie-W");
    public static final CharSequence QUORUM = HttpHeaders.createOptimized("Coterie-Quorum");
    public static final CharSequence CONTEXT = HttpHeaders.createOptimized("Coterie-Context");
    public static final CharSequence CONSISTENCY =
            HttpHeaders.createOptimized("Coterie-Consistency");
    public static final CharSequence SESSION = HttpHeaders.createOptimized("Coterie-Session");
    public static final CharSequence OVERWRITE = HttpHeaders.createOptimized("Coterie-Overwrite");
    public static final CharSequence OVERLAP = HttpHeaders.createOptimized("Coterie-Overlap");
    public static final CharSequence SIBLINGS = HttpHeaders.createOptimized("Coterie-Siblings");
    public static final CharSequence ATTEMPT = HttpHeaders.createOptimized("Coterie-Attempt");

    private static final Pattern ATTEMPT_PATTERN =
            Pattern.compile("(\\p{XDigit}{16})\\.([0-9]{1,10})(?:;age=([0-9]{1,15}))?");

    RequestHeaders(
            @Nullable Integer n,
            @Nullable ReplicaCount requiredReplicas,
            Quorum.@Nullable Kind kind,
            @Nullable String context,
            long timeoutNanos,
            boolean overlaps) {
        this(n, requiredReplicas, kind, context, timeoutNanos, overlaps, WriteOptions.DEFAULT);
    }

    /** Adds the options of a write that may read first. */
    RequestHeaders withWriteOptions(MultiMap headers) {
        return with(new WriteOptions(
                        n,
                        requiredReplicas,
                        kind,
                        parseReplicaCount(R, HeaderValues.singleValue(headers, R)),
                        HeaderValues.parseBoolean(headers, OVERWRITE),
                        null))
                .withAttempt(ATTEMPT, HeaderValues.singleValue(headers, ATTEMPT));
    }

    /** Adds the attempt from the header or field of this name, if there is one. */
    RequestHeaders withAttempt(CharSequence name, @Nullable String text) {
        if (text == null) {
            return this;
        }
        Matcher matcher = ATTEMPT_PATTERN.matcher(text);
        long number = matcher.matches() ? Long.parseLong(matcher.group(2)) : 0;
        if (number < 1 || number > Integer.MAX_VALUE) {
            throw HeaderValues.invalidValue(
                    name,
                    text,
                    "16 hexadecimal digits, a dot, and a number from 1 to "
                            + Integer.MAX_VALUE
                            + ", with an optional ;age=MILLISECONDS");
        }
        return with(
                write.withAttempt(
                        new Attempt(HexFormat.fromHexDigitsToLong(matcher.group(1)), (int) number),
                        matcher.group(3) == null
                                ? WriteOptions.UNKNOWN_AGE
                                : Long.parseLong(matcher.group(3))));
    }

    RequestHeaders keepingExpiry(boolean keeps) {
        return keeps ? with(write.keepingExpiry()) : this;
    }

    RequestHeaders withoutAttempt() {
        return with(write.withAttempt(null));
    }

    RequestHeaders withOverwrite(@Nullable Boolean replaces) {
        return replaces == null ? this : with(write.withOverwrite(replaces));
    }

    private RequestHeaders with(WriteOptions options) {
        return new RequestHeaders(
                n, requiredReplicas, kind, context, timeoutNanos, overlaps, options);
    }

    /** Marks the response to a request that succeeded with fewer replicas than it should cover. */
    public static final CharSequence PARTIAL = HttpHeaders.createOptimized("Coterie-Partial");

    /**
     * Parses and validates the headers.
     *
     * @param kind determines which headers apply
     * @throws RequestRejectedException if a header is invalid
     */
    static RequestHeaders read(
            MultiMap headers, RequestKind kind, String bucket, ClusterView cluster) {
        return read(headers, kind, cluster.metadata().bucket(bucket), cluster.eligibleOwnerCount());
    }

    /**
     * @param properties the bucket's properties
     * @param members the number of members that can own partitions
     */
    static RequestHeaders read(
            MultiMap headers, RequestKind kind, BucketProperties properties, int members) {
        String nText = HeaderValues.singleValue(headers, N);
        Integer n = nText == null ? null : HeaderValues.parseInt(N, nText, "1 to " + maxN(members));
        ReplicaCount requiredReplicas =
                switch (kind) {
                    case READ, LISTING ->
                            parseReplicaCount(R, HeaderValues.singleValue(headers, R));
                    case WRITE -> parseReplicaCount(W, HeaderValues.singleValue(headers, W));
                };
        if (n != null || requiredReplicas != null) {
            checkQuorum(headers, n, requiredReplicas, kind, properties, members);
        }
        boolean isSession = requestsSession(headers);
        RequestHeaders options =
                new RequestHeaders(
                        n,
                        requiredReplicas,
                        parseQuorumKind(HeaderValues.singleValue(headers, QUORUM)),
                        HeaderValues.singleValue(headers, CONTEXT),
                        HeaderValues.timeoutNanos(headers),
                        Objects.requireNonNullElse(
                                HeaderValues.parseBoolean(headers, OVERLAP), false));
        return isSession ? options.withSessionQuorum(kind, properties, members) : options;
    }

    /** The options of a request for strong keys, which chooses only its timeout. */
    static RequestHeaders timeoutOnly(MultiMap headers) {
        return new RequestHeaders(
                null, null, null, null, HeaderValues.timeoutNanos(headers), false);
    }

    private static int maxN(int members) {
        return Math.min(members, StoredRecord.MAX_REPLICA_COUNT);
    }

    /**
     * A {@code Coterie-Session} header also requests a session. Its value is ignored, because
     * sessions need no token.
     */
    private static boolean requestsSession(MultiMap headers) {
        String consistency = HeaderValues.singleValue(headers, CONSISTENCY);
        if (consistency == null) {
            return headers.contains(SESSION);
        }
        return switch (HeaderValues.keyword(consistency)) {
            case "session" -> true;
            case "eventual" -> {
                if (headers.contains(SESSION)) {
                    throw HeaderValues.invalidValue(
                            CONSISTENCY,
                            consistency,
                            "session or omitted when used with " + SESSION);
                }
                yield false;
            }
            case "linearizable" ->
                    throw RequestRejectedException.badRequest(
                            CONSISTENCY
                                    + " is 'linearizable', but only strong keys, under /v1/strong, are linearizable");
            default ->
                    throw HeaderValues.invalidValue(
                            CONSISTENCY, consistency, "eventual or session");
        };
    }

    /**
     * Returns these options for a session, and rejects any option that would weaken its guarantee.
     */
    private RequestHeaders withSessionQuorum(
            RequestKind request, BucketProperties properties, int members) {
        if (request == RequestKind.LISTING) {
            throw sessionNotSupported("a listing");
        }
        int replicas = Math.min(properties.n(), maxN(members));
        int majority = ReplicaCount.Symbolic.QUORUM.resolve(replicas);
        int requestedCount =
                requiredReplicas == null ? majority : requiredReplicas.resolve(replicas);
        boolean isWrite = request == RequestKind.WRITE;
        String violation;
        if (n != null) {
            violation = N + " is " + n;
        } else if (kind != null && kind.usesLocalList()) {
            violation = QUORUM + " is '" + Json.enumLabel(kind) + "'";
        } else if (requestedCount < majority) {
            violation = (isWrite ? W : R) + " is " + requestedCount;
        } else {
            return new RequestHeaders(
                    null, requiredReplicas, Quorum.Kind.SESSION, context, timeoutNanos, overlaps);
        }
        String detail =
                violation
                        + ", but a session needs at least "
                        + majority
                        + " of the bucket's "
                        + replicas
                        + " primaries";
        throw new RequestRejectedException(
                Problem.invalidQuorum(
                        detail,
                        n == null ? replicas : n,
                        isWrite ? majority : requestedCount,
                        isWrite ? requestedCount : majority,
                        members));
    }

    static RequestRejectedException sessionNotSupported(String request) {
        return RequestRejectedException.badRequest(
                CONSISTENCY
                        + ": session applies to a read or a write of one key, not to "
                        + request);
    }

    /**
     * Adds the quorum that these options select in the use's bucket. Returns null if it is out of
     * range, so that the request will be rejected.
     */
    @Nullable Use applyTo(Use use, ClusterView cluster) {
        BucketProperties bucket = cluster.metadata().bucket(use.bucket());
        int members = cluster.eligibleOwnerCount();
        ReplicaCount defaultCount = use.kind() == Kind.WRITE ? bucket.w() : bucket.r();
        QuorumSpec quorum =
                QuorumSpec.fromRequest(n, requiredReplicas, kind, defaultCount, bucket, members);
        return quorum == null
                ? null
                : use.withQuorum(
                        quorum.resolve(members),
                        n != null || requiredReplicas != null || kind != null);
    }

    boolean isSession() {
        return kind == Quorum.Kind.SESSION;
    }

    private static Quorum.@Nullable Kind parseQuorumKind(@Nullable String text) {
        if (text == null) {
            return null;
        }
        return switch (HeaderValues.keyword(text)) {
            case "strict" -> Quorum.Kind.STRICT;
            case "sloppy" -> Quorum.Kind.SLOPPY;
            case "local" -> Quorum.Kind.LOCAL;
            default -> throw HeaderValues.invalidValue(QUORUM, text, "strict, local or sloppy");
        };
    }

    private static @Nullable ReplicaCount parseReplicaCount(
            CharSequence header, @Nullable String text) {
        if (text == null) {
            return null;
        }
        return switch (HeaderValues.keyword(text)) {
            case "one" -> ReplicaCount.Symbolic.ONE;
            case "quorum" -> ReplicaCount.Symbolic.QUORUM;
            case "all" -> ReplicaCount.Symbolic.ALL;
            default ->
                    new ReplicaCount.Exactly(
                            HeaderValues.parseInt(
                                    header, text, "a number from 1 to N, one, quorum or all"));
        };
    }

    private static void checkQuorum(
            MultiMap headers,
            @Nullable Integer n,
            @Nullable ReplicaCount requiredReplicas,
            RequestKind kind,
            BucketProperties properties,
            int members) {
        int maxN = maxN(members);
        int replicas = n != null ? n : Math.min(properties.n(), maxN);
        boolean isNValid = replicas >= 1 && replicas <= maxN;
        int requestedCount = requiredReplicas == null ? 1 : requiredReplicas.resolve(replicas);
        boolean isCapped = kind == RequestKind.LISTING;
        if (isNValid && requestedCount >= 1 && (requestedCount <= replicas || isCapped)) {
            return;
        }
        Object sentN = n == null ? replicas : parseUnbounded(headers.get(N));
        CharSequence header = kind == RequestKind.WRITE ? W : R;
        Object sentCount =
                requiredReplicas instanceof ReplicaCount.Exactly
                        ? parseUnbounded(headers.get(header))
                        : null;
        String detail =
                isNValid
                        ? header
                                + " is "
                                + (sentCount == null ? requestedCount : sentCount)
                                + ", but must be from 1 to N, which is "
                                + replicas
                        : N
                                + " is "
                                + sentN
                                + ", but must be from 1 to "
                                + maxN
                                + " (the number of members is "
                                + members
                                + ")";
        // Resolving "quorum" or "all" against an out-of-range N would report a meaningless number.
        int clampedN = Math.clamp(replicas, 1, maxN);
        Object r = properties.r().resolve(clampedN);
        Object w = properties.w().resolve(clampedN);
        if (requiredReplicas != null) {
            Object reportedCount =
                    sentCount == null ? requiredReplicas.resolve(clampedN) : sentCount;
            r = kind == RequestKind.WRITE ? r : reportedCount;
            w = kind == RequestKind.WRITE ? reportedCount : w;
        }
        throw new RequestRejectedException(Problem.invalidQuorum(detail, sentN, r, w, members));
    }

    /** Parses a number of any size, so that the problem can repeat it exactly. */
    private static BigInteger parseUnbounded(String text) {
        return new BigInteger(text);
    }

    /**
     * Validates the headers of a request whose quorum is fixed.
     *
     * @param request describes it in the error message
     * @throws RequestRejectedException if a header is present that selects a quorum or a session
     */
    public static void rejectQuorumHeaders(MultiMap headers, String request) {
        for (CharSequence name : List.of(N, R, W, QUORUM, CONSISTENCY, SESSION)) {
            if (headers.contains(name)) {
                throw RequestRejectedException.badRequest(name + " does not apply to " + request);
            }
        }
    }

    /**
     * @param request describes the multi-key request in the error message
     * @throws RequestRejectedException if a header is present that applies only to a single key
     */
    static void rejectSingleKeyHeaders(MultiMap headers, String request) {
        for (String name : List.of("If-Match", "If-None-Match")) {
            if (headers.contains(name)) {
                throw RequestRejectedException.badRequest(
                        name + " applies to one key, not to " + request);
            }
        }
    }
}
