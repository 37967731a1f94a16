package coterie.http.protocol;

import coterie.ring.Key;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An RFC 9457 problem document, which explains why a request failed.
 *
 * @param code the kind of problem
 * @param detail which value was wrong, why, and what is allowed
 * @param fields additional fields of the document, in order
 * @param headers additional response headers
 */
public record Problem(
        ProblemCode code,
        String detail,
        Map<String, @Nullable Object> fields,
        Map<String, String> headers) {

    /** Names a problem's kind in its {@code type}. */
    static final String TYPE_PREFIX = "urn:coterie:problem:";

    public static final String CONTENT_TYPE = "application/problem+json";

    public static Problem of(ProblemCode code, String detail) {
        return new Problem(code, detail, Map.of(), Map.of());
    }

    public static Problem badRequest(String detail) {
        return of(ProblemCode.BAD_REQUEST, detail);
    }

    public static Problem notFound(String detail) {
        return of(ProblemCode.NOT_FOUND, detail);
    }

    public static Problem notReady(String reason) {
        return of(ProblemCode.NOT_READY, reason).withHeader("Retry-After", "1");
    }

    public static Problem overloaded() {
        return of(
                        ProblemCode.OVERLOADED,
                        "the node is overloaded: nothing was done; try again in a second")
                .withHeader("Retry-After", "1");
    }

    public static Problem beyondShare() {
        return of(
                        ProblemCode.OVERLOADED,
                        "the node is overloaded, and this caller asks for more than its share:"
                                + " nothing was done; try again in a second")
                .withHeader("Retry-After", "1");
    }

    public static Problem invalidQuorum(
            String detail, Object n, Object r, Object w, int memberCount) {
        return of(ProblemCode.INVALID_QUORUM, detail)
                .with("n", n)
                .with("r", r)
                .with("w", w)
                .with("members", memberCount);
    }

    public static Problem internal() {
        return of(ProblemCode.INTERNAL, "internal error; see the node's log");
    }

    public static Problem methodNotAllowed(String method, String allowed) {
        return of(
                        ProblemCode.METHOD_NOT_ALLOWED,
                        "method " + method + " is not allowed here; allowed: " + allowed)
                .withHeader("Allow", allowed);
    }

    /** Returns a copy with an appended field. */
    public Problem with(String field, @Nullable Object value) {
        Map<String, @Nullable Object> updated = new LinkedHashMap<>(fields);
        updated.put(field, value);
        return new Problem(code, detail, updated, headers);
    }

    /** Returns a copy with the fields {@code bucket} and {@code key}. */
    public Problem withKey(Key key) {
        return with("bucket", key.bucket()).with("key", PercentEncoding.encode(key.bytes()));
    }

    /** Returns a copy with the advice appended to its detail. */
    public Problem withAdvice(String advice) {
        return new Problem(code, detail + "; " + advice, fields, headers);
    }

    public Problem withHeader(String name, String value) {
        Map<String, String> updated = new LinkedHashMap<>(headers);
        updated.put(name, value);
        return new Problem(code, detail, fields, updated);
    }

    public byte[] toJson() {
        Map<String, @Nullable Object> document = new LinkedHashMap<>();
        document.put("type", TYPE_PREFIX + code.code());
        document.put("title", code.title());
        document.put("status", code.status());
        document.put("detail", detail);
        document.putAll(fields);
        return Json.bytes(document);
    }
}
