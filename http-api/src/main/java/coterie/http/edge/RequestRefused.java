package coterie.http.edge;

/**
 * Ends the reading of a request that cannot be served. It has no stack trace: it says what the
 * client did, not where.
 */
public final class RequestRefused extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final transient Problem problem;

    public RequestRefused(Problem problem) {
        super(problem.detail(), null, false, false);
        this.problem = problem;
    }

    public static RequestRefused badRequest(String detail) {
        return new RequestRefused(Problem.badRequest(detail));
    }

    Problem problem() {
        return problem;
    }
}
