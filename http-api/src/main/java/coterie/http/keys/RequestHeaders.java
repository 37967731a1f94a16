package coterie.http.keys;

import coterie.http.edge.HeaderValues;
import coterie.http.edge.Problem;
import coterie.http.edge.RequestRejectedException;
import coterie.replication.api.BucketProperties;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.storage.StoredRecord;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import java.math.BigInteger;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The consistency options and timeout in a request's headers.
 *
 * @param n the requested N, or null for the bucket's
 * @param count the R of a read or the W of a write, or null for the bucket's
 * @param kind the requested kind of quorum, or null for the bucket's
 * @param context the opaque context, or null
 * @param timeoutNanos the time after which the request fails
 */
public record RequestHeaders(
        @Nullable Integer n,
        @Nullable ReplicaCount count,
        Quorum.@Nullable Kind kind,
        @Nullable String context,
        long timeoutNanos) {

    public static final CharSequence N = HttpHeaders.createOptimized("Coterie-N");
    public static final CharSequence R = HttpHeaders.createOptimized("Coterie-R");
    public static final CharSequence W = HttpHeaders.createOptimized("Coterie-W");
    public static final CharSequence QUORUM = HttpHeaders.createOptimized("Coterie-Quorum");
    public static final CharSequence CONTEXT = HttpHeaders.createOptimized("Coterie-Context");
    public static final CharSequence CONSISTENCY =
            HttpHeaders.createOptimized("Coterie-Consistency");
    public static final CharSequence SESSION = HttpHeaders.createOptimized("Coterie-Session");

    /**
     * Reads and checks the headers.
     *
     * @param kind which of the headers apply
     * @param properties the bucket's
     * @param members how many members may hold partitions
     * @throws RequestRejectedException naming the header that is wrong
     */
    static RequestHeaders read(
            MultiMap headers, RequestKind kind, BucketProperties properties, int members) {
        String nText = HeaderValues.only(headers, N);
        Integer n = nText == null ? null : HeaderValues.number(N, nText, "1 to " + most(members));
        ReplicaCount count =
                switch (kind) {
                    case READ, LISTING -> count(R, HeaderValues.only(headers, R));
                    case WRITE -> count(W, HeaderValues.only(headers, W));
                };
        if (n != null || count != null) {
            checkQuorum(headers, n, count, kind, properties, members);
        }
        boolean isSession = asksForSession(headers);
        RequestHeaders asked =
                new RequestHeaders(
                        n,
                        count,
                        kind(HeaderValues.only(headers, QUORUM)),
                        HeaderValues.only(headers, CONTEXT),
                        HeaderValues.timeoutNanos(headers));
        return isSession ? asked.inSession(kind, properties, members) : asked;
    }

    private static int most(int members) {
        return Math.min(members, StoredRecord.MAX_COPIES);
    }

    /** Any {@code Coterie-Session} asks for a session, too: no token is needed, so none is read. */
    private static boolean asksForSession(MultiMap headers) {
        String consistency = HeaderValues.only(headers, CONSISTENCY);
        return switch (consistency) {
            case null -> headers.contains(SESSION);
            case "session" -> true;
            case "eventual" -> {
                if (headers.contains(SESSION)) {
                    throw HeaderValues.oneOf(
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
            default -> throw HeaderValues.oneOf(CONSISTENCY, consistency, "eventual or session");
        };
    }

    /** The same in a session, which nothing may weaken. */
    private RequestHeaders inSession(
            RequestKind request, BucketProperties properties, int members) {
        if (request == RequestKind.LISTING) {
            throw noSession("a listing");
        }
        int replicas = Math.min(properties.n(), most(members));
        int majority = ReplicaCount.Word.QUORUM.of(replicas);
        int asked = count == null ? majority : count.of(replicas);
        boolean isWrite = request == RequestKind.WRITE;
        String offender;
        if (n != null) {
            offender = N + " is " + n;
        } else if (kind == Quorum.Kind.SLOPPY) {
            offender = QUORUM + " is 'sloppy'";
        } else if (asked < majority) {
            offender = (isWrite ? W : R) + " is " + asked;
        } else {
            return new RequestHeaders(null, count, Quorum.Kind.SESSION, context, timeoutNanos);
        }
        String detail =
                offender
                        + ", but a session needs at least "
                        + majority
                        + " of the bucket's "
                        + replicas
                        + " primaries";
        throw new RequestRejectedException(
                Problem.invalidQuorum(
                        detail,
                        n == null ? replicas : n,
                        isWrite ? majority : asked,
                        isWrite ? asked : majority,
                        members));
    }

    static RequestRejectedException noSession(String request) {
        return RequestRejectedException.badRequest(
                CONSISTENCY
                        + ": session applies to a read or a write of one key, not to "
                        + request);
    }

    boolean isSession() {
        return kind == Quorum.Kind.SESSION;
    }

    private static Quorum.@Nullable Kind kind(@Nullable String text) {
        return switch (text) {
            case null -> null;
            case "strict" -> Quorum.Kind.STRICT;
            case "sloppy" -> Quorum.Kind.SLOPPY;
            default -> throw HeaderValues.oneOf(QUORUM, text, "strict or sloppy");
        };
    }

    private static @Nullable ReplicaCount count(CharSequence header, @Nullable String text) {
        return switch (text) {
            case null -> null;
            case "one" -> ReplicaCount.Word.ONE;
            case "quorum" -> ReplicaCount.Word.QUORUM;
            case "all" -> ReplicaCount.Word.ALL;
            default ->
                    new ReplicaCount.Exactly(
                            HeaderValues.number(
                                    header, text, "a number from 1 to N, one, quorum or all"));
        };
    }

    private static void checkQuorum(
            MultiMap headers,
            @Nullable Integer n,
            @Nullable ReplicaCount count,
            RequestKind kind,
            BucketProperties properties,
            int members) {
        int most = most(members);
        int replicas = n != null ? n : Math.min(properties.n(), most);
        boolean nFits = replicas >= 1 && replicas <= most;
        int asked = count == null ? 1 : count.of(replicas);
        boolean isCapped = kind == RequestKind.LISTING;
        if (nFits && asked >= 1 && (asked <= replicas || isCapped)) {
            return;
        }
        Object sentN = n == null ? replicas : sent(headers.get(N));
        CharSequence header = kind == RequestKind.WRITE ? W : R;
        Object sentCount = count instanceof ReplicaCount.Exactly ? sent(headers.get(header)) : null;
        String detail =
                nFits
                        ? header
                                + " is "
                                + (sentCount == null ? asked : sentCount)
                                + ", but must be from 1 to N, which is "
                                + replicas
                        : N
                                + " is "
                                + sentN
                                + ", but must be from 1 to "
                                + most
                                + " (the number of members is "
                                + members
                                + ")";
        // Of an N that is out of range a word would make a number that means nothing.
        int within = Math.clamp(replicas, 1, most);
        Object r = properties.r().of(within);
        Object w = properties.w().of(within);
        if (count != null) {
            Object given = sentCount == null ? count.of(within) : sentCount;
            r = kind == RequestKind.WRITE ? r : given;
            w = kind == RequestKind.WRITE ? given : w;
        }
        throw new RequestRejectedException(Problem.invalidQuorum(detail, sentN, r, w, members));
    }

    /** The number as it was sent, with however many digits. */
    private static BigInteger sent(String text) {
        return new BigInteger(text);
    }

    /**
     * @param request names a request for many keys
     * @throws RequestRejectedException if a header is present that only one key can have
     */
    static void rejectThoseOfOneKey(MultiMap headers, String request) {
        for (CharSequence name :
                List.of(
                        CONTEXT,
                        "If-Match",
                        "If-None-Match",
                        StrongHeaders.REQUEST_ID,
                        StrongHeaders.FENCE)) {
            if (headers.contains(name)) {
                throw RequestRejectedException.badRequest(
                        name + " applies to one key, not to " + request);
            }
        }
    }
}
