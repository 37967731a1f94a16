package coterie.http.edge;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Counts the use of a resource against a limit: either the node's limit or one client's share of
 * it. Thread-safe.
 */
final class Quota {

    private final String resource;
    private final long limit;
    private final @Nullable Quota parent;
    private final AtomicLong used = new AtomicLong();

    /**
     * @param resource the name of the resource, for error messages
     */
    Quota(String resource, long limit) {
        this(resource, limit, null);
    }

    private Quota(String resource, long limit, @Nullable Quota parent) {
        this.resource = resource;
        this.limit = limit;
        this.parent = parent;
    }

    /** Creates a client's share of this quota. Its usage also counts against this quota. */
    Quota newChild(int percent, long minLimit) {
        return new Quota(resource, Math.max(minLimit, (long) (limit * (percent / 100.0))), this);
    }

    /**
     * Acquires the full amount and returns null, or acquires nothing and returns the problem. An
     * amount of 0 checks whether the limit is already exceeded.
     */
    @Nullable Problem acquireOrGetRejection(long amount) {
        Problem rejection =
                used.addAndGet(amount) > limit
                        ? rejection()
                        : parent == null ? null : parent.acquireOrGetRejection(amount);
        if (rejection != null) {
            used.addAndGet(-amount);
        }
        return rejection;
    }

    /** Counts an amount that is already in use, even if it exceeds the limit. */
    void forceAcquire(long amount) {
        used.addAndGet(amount);
        if (parent != null) {
            parent.forceAcquire(amount);
        }
    }

    void release(long amount) {
        forceAcquire(-amount);
    }

    long limit() {
        return limit;
    }

    long used() {
        return used.get();
    }

    private Problem rejection() {
        String owner = parent == null ? "the node" : "this client's address";
        return Problem.of(
                        ProblemCode.OVERLOADED,
                        owner + " has reached its limit of " + resource + "; try again later")
                .with("limit", limit)
                .withHeader("Retry-After", "1");
    }
}
