package coterie.benchmarks.load.workload;

import org.jspecify.annotations.Nullable;

/**
 * The parts of a server's response that the load generator uses.
 *
 * @param status the HTTP status
 * @param bodyBytes length of the body
 * @param context the causal context, if the response had one
 * @param problemCode the code of the problem document, if the status is 400 or higher and there was
 *     one
 */
public record ServerResponse(
        int status, long bodyBytes, @Nullable String context, @Nullable String problemCode) {

    /** Whether the read or write succeeded. A read that returns siblings is a success. */
    public boolean isSuccess() {
        return status / 100 == 2 || hasSiblings();
    }

    public boolean hasSiblings() {
        return status == 300;
    }

    public boolean isNotFound() {
        return status == 404;
    }

    /** Names a failure for the report, such as {@code 503 quorum-not-met}. */
    public String failureKind() {
        return problemCode == null ? Integer.toString(status) : status + " " + problemCode;
    }
}
