package coterie.cluster.api;

import coterie.storage.scan.ChangeFilter;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of a change feed.
 *
 * @param since the cursor to continue from, or null for a new consumer
 * @param startsFromNow whether a new consumer skips all earlier writes
 * @param limit the maximum number of events, 1 to {@link #MAX_EVENTS}
 * @param waitNanos how long to wait for a first event
 * @param timeoutNanos the timeout of each pass over the replicas
 */
public record FeedRequest(
        ChangeFilter filter,
        @Nullable FeedCursor since,
        boolean startsFromNow,
        int limit,
        long waitNanos,
        long timeoutNanos) {
    public static final int MAX_EVENTS = 1_000;

    /** The request for the next page. */
    public FeedRequest after(FeedCursor cursor, long nextWaitNanos) {
        return new FeedRequest(filter, cursor, false, limit, nextWaitNanos, timeoutNanos);
    }

    public FeedRequest withWait(long nanos) {
        return new FeedRequest(filter, since, startsFromNow, limit, nanos, timeoutNanos);
    }
}
