package coterie.replication.api;

import coterie.ring.Key;
import java.util.function.Consumer;

/**
 * The change feeds of buckets, and watches of single keys. Thread-safe, in the same way as {@link
 * KeyValueStore}. Each method returns an action that cancels it.
 */
public interface ChangeFeeds {
    /** Reads one page of a feed. The listener is called once, unless the request is cancelled. */
    Runnable changes(FeedRequest request, Consumer<FeedOutcome> listener);

    /**
     * Signals that a key should be read again: when each replica first responds, and whenever the
     * key changes on one. The key needs no feed.
     */
    Runnable watch(Key key, boolean isStrong, long waitNanos, Runnable signal);
}
