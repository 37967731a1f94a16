package coterie.http.edge;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Counts the use of a resource against a limit: either the node's limit or one client's share of
 * it. Thread-safe.
 */
final class Quota {

    private final String what;
    private final long limit;
    private final @Nullable Quota whole;
    private final AtomicLong used = new AtomicLong();

    /**
     * @param what is counted, for problems
     */
    Quota(String what, long limit) {
        this(what, limit, null);
    }

    private Quota(String what, long limit, @Nullable Quota whole) {
        this.what = what;
        this.limit = limit;
        this.whole = whole;
    }

    /** A client's part; what it takes counts here, too. */
    Quota part(int percent, long least) {
        return new Quota(what, Math.max(least, (long) (limit * (percent / 100.0))), this);
    }

    /** Takes so much, or nothing; returns why not, or null. */
    @Nullable Problem tryTake(long amount) {
        Problem rejection =
                used.addAndGet(amount) > limit
                        ? rejection()
                        : whole == null ? null : whole.tryTake(amount);
        if (rejection != null) {
            used.addAndGet(-amount);
        }
        return rejection;
    }

    /** Takes what is in use already, whatever the limit. */
    void take(long amount) {
        used.addAndGet(amount);
        if (whole != null) {
            whole.take(amount);
        }
    }

    void giveBack(long amount) {
        take(-amount);
    }

    long limit() {
        return limit;
    }

    long used() {
        return used.get();
    }

    private Problem rejection() {
        String who = whole == null ? "the node" : "this client's address";
        return Problem.of(
                        ProblemCode.OVERLOADED,
                        who + " has reached its limit of " + what + "; try again later")
                .with("limit", limit)
                .withHeader("Retry-After", "1");
    }
}
