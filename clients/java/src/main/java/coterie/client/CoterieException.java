package coterie.client;

import coterie.client.internal.FailureText;
import coterie.client.internal.ProblemCodes;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Signals that a request failed: the cluster returned an error, or no node responded. */
public final class CoterieException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final int status;
    private final String code;
    private final String detail;
    private final boolean mayHaveApplied;
    private transient Duration retryAfter = Duration.ZERO;

    CoterieException(
            int status,
            String code,
            String detail,
            boolean mayHaveApplied,
            @Nullable Throwable cause) {
        super(code + ": " + detail, cause);
        this.status = status;
        this.code = code;
        this.detail = detail;
        this.mayHaveApplied = mayHaveApplied;
    }

    static CoterieException unreachable(String detail, Throwable cause, boolean mayHaveApplied) {
        return new CoterieException(0, "unreachable", detail, mayHaveApplied, cause);
    }

    static CoterieException closed(boolean mayHaveApplied) {
        return new CoterieException(0, "closed", "the client is closed", mayHaveApplied, null);
    }

    static CoterieException interrupted(InterruptedException cause) {
        return new CoterieException(0, "interrupted", "the thread was interrupted", true, cause);
    }

    static CoterieException partial() {
        return new CoterieException(
                204,
                "partial",
                "the write was stored, but earlier values may remain, because too few replicas were read",
                true,
                null);
    }

    static CoterieException contended() {
        return new CoterieException(
                412, "precondition-failed", "other calls keep changing the keys", false, null);
    }

    static CoterieException idExpired() {
        return new CoterieException(
                0,
                "id-expired",
                "the write's outcome is unknown, and it is too old for a resend",
                true,
                null);
    }

    /** Converts an error response. */
    static CoterieException of(
            int status, JsonNode problem, boolean isRead, boolean earlierAttemptMayHaveApplied) {
        String code = ProblemCodes.of(problem).orElse("http-" + status);
        boolean wasNotApplied =
                problem.has("outcome")
                        ? problem.get("outcome").asString("").equals("not-applied")
                        : status < 500
                                || code.equals("not-ready")
                                || code.equals("insufficient-storage");
        // A node checks the request id before the precondition,
        // so a 412 proves that no attempt took effect.
        boolean mayHaveApplied =
                !isRead && (!wasNotApplied || (earlierAttemptMayHaveApplied && status != 412));
        String detail =
                problem.path("detail").asString("the response is not a Coterie problem document");
        return new CoterieException(status, code, detail, mayHaveApplied, null);
    }

    /** Unwraps the failure of a future returned by {@link Coterie#send}. */
    static CoterieException of(Throwable failure) {
        return failure.getCause() instanceof CoterieException problem
                ? problem
                : unreachable(failure.toString(), failure, true);
    }

    static boolean hasCode(Throwable failure, String code) {
        return failure.getCause() instanceof CoterieException problem && problem.code.equals(code);
    }

    /** Whether the same request may succeed later or on another node. */
    static boolean isRetriable(int status) {
        return isTransient(status) || status == 507;
    }

    /** Whether the node is overloaded or unavailable. */
    static boolean isTransient(int status) {
        return status == 429 || (status >= 502 && status <= 504);
    }

    /**
     * Whether waiting can help. It cannot with a wrong region, which has no cause, or wrong TLS
     * settings.
     */
    boolean isTransient() {
        Throwable cause = getCause();
        return isTransient(status)
                || code.equals("overloaded")
                || (code.equals("unreachable")
                        && cause != null
                        && !FailureText.isTlsMismatch(cause));
    }

    /** Whether repeating the request is of no use. A partial write is already stored. */
    boolean isRejection() {
        return code.equals("partial")
                || code.equals("id-expired")
                || (status >= 300 && status < 500 && status != 408 && status != 429);
    }

    /** Whether another owner holds the lock, or has held it meanwhile. */
    boolean isLockConflict() {
        return code.equals("locked") || code.equals("lost");
    }

    Duration retryAfter() {
        return retryAfter;
    }

    void setRetryAfter(Duration time) {
        retryAfter = time;
    }

    CoterieException asNotApplied() {
        return new CoterieException(status, code, detail, false, getCause());
    }

    CoterieException asUnknown() {
        return new CoterieException(status, code, detail, true, getCause());
    }

    /** Adds why a write was resent to the reason for its rejection. */
    CoterieException resentAfter(@Nullable String earlierFailures) {
        if (earlierFailures == null || earlierFailures.isEmpty() || status == 0 || !isRejection()) {
            return this;
        }
        String both = detail + " (resent after " + earlierFailures + ")";
        return new CoterieException(status, code, both, mayHaveApplied, getCause());
    }

    CoterieException withCallersStack() {
        return new CoterieException(status, code, detail, mayHaveApplied, getCause());
    }

    /** The HTTP status, or 0 if no response arrived. */
    public int status() {
        return status;
    }

    /**
     * The problem code, such as {@code precondition-failed}. The client itself can report {@code
     * unreachable}, {@code closed}, {@code overloaded}, {@code partial}, {@code interrupted},
     * {@code id-expired} or, for a lock, {@code lost}.
     */
    public String code() {
        return code;
    }

    /** The human-readable description. Its wording can change. */
    public String detail() {
        return detail;
    }

    /**
     * Whether the write may have taken effect, or may still do so. If true, read the key before you
     * write it again.
     */
    public boolean mayHaveApplied() {
        return mayHaveApplied;
    }
}
