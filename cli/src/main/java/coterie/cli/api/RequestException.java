package coterie.cli.api;

/** A failure that ends a command with a message: a problem, or the lack of any response. */
public abstract sealed class RequestException extends RuntimeException
        permits ProblemException, UnreachableException {

    private static final long serialVersionUID = 1L;

    static final int OVERLOADED = 429;

    private final int status;

    RequestException(String message, int status) {
        super(message);
        this.status = status;
    }

    public abstract RequestException withSuffix(String suffix);

    /** The message as {@code CODE: detail}. */
    public String describe() {
        return String.valueOf(getMessage());
    }

    final int status() {
        return status;
    }

    /**
     * Whether the request itself is at fault, so that a retry is useless but other requests may
     * succeed.
     */
    public boolean isNonRetryable() {
        return isClientError() && !isOverload();
    }

    /** Whether waiting may help. */
    public boolean isTransient() {
        return !isNonRetryable();
    }

    public boolean isOverload() {
        return status == OVERLOADED;
    }

    public boolean isAccessDenied() {
        return status == 401 || status == 403;
    }

    public boolean isClientError() {
        return status < 500;
    }
}
