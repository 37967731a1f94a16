package coterie.http.protocol;

/**
 * Thrown to reject a request with a {@code Problem}. It has no stack trace, because it reports the
 * client's error and not a place in the code.
 */
public final class RequestRejectedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final transient Problem problem;

    public RequestRejectedException(Problem problem) {
        super(problem.detail(), null, false, false);
        this.problem = problem;
    }

    public static RequestRejectedException badRequest(String detail) {
        return new RequestRejectedException(Problem.badRequest(detail));
    }

    public static RequestRejectedException conflict(String detail) {
        return new RequestRejectedException(Problem.of(ProblemCode.CONFLICT, detail));
    }

    public Problem problem() {
        return problem;
    }
}
