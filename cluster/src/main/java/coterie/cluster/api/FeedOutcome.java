package coterie.cluster.api;

import coterie.ring.Key;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of a request for a page of a change feed. */
public sealed interface FeedOutcome permits FeedOutcome.Events, FeedOutcome.Rejection, Failure {
    /**
     * A page of events.
     *
     * @param isCaughtUp whether the consumer has now received every write that a majority of
     *     replicas had stored when the page was requested
     */
    record Events(List<Event> events, FeedCursor cursor, boolean isCaughtUp)
            implements FeedOutcome {}

    /**
     * The state of a key.
     *
     * @param ordinaryValue the read of an ordinary key, or null
     * @param strongValue the value of a strong key, or null
     */
    record Event(
            Key key,
            ReadOutcome.@Nullable Read ordinaryValue,
            StrongOutcome.@Nullable Found strongValue) {
        public boolean isDeleted() {
            return strongValue == null
                    && (ordinaryValue == null || ordinaryValue.siblings().isAbsent());
        }

        public long sizeBytes() {
            return (ordinaryValue == null ? 0 : ordinaryValue.siblings().sizeBytes())
                    + (strongValue == null ? 0 : strongValue.content().sizeBytes());
        }
    }

    /** Why the request can never succeed. */
    enum Rejection implements FeedOutcome {
        NO_FEED,
        /** The cursor predates a reduction of the feed's retention, or a restore of the cluster. */
        OTHER_FEED,
        /** Tombstones that the consumer has not seen may have been purged. */
        TOO_OLD
    }
}
