package coterie.client;

import org.jspecify.annotations.Nullable;

/** Signals that a request failed: the cluster returned an error, or no node responded. */
public final class CoterieException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final int status;
    private final String code;
    private final String detail;
    private final boolean mayHaveApplied;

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

    static boolean causedBy(@Nullable Throwable failure, Class<?> type) {
        return failure != null && (type.isInstance(failure) || causedBy(failure.getCause(), type));
    }

    /** That of HTTP, or 0 where no answer came. */
    public int status() {
        return status;
    }

    /** The problem's code, such as {@code precondition-failed}, or {@code unreachable}. */
    public String code() {
        return code;
    }

    public String detail() {
        return detail;
    }

    /** Whether the write may have taken effect, or may yet. Read before you write again then. */
    public boolean mayHaveApplied() {
        return mayHaveApplied;
    }
}
