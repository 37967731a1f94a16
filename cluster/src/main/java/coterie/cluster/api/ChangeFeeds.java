package coterie.cluster.api;

import coterie.ring.Key;
import coterie.storage.row.Stamp;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The change feeds of buckets, and watches of single keys. Thread-safe, in the same way as {@link
 * KeyValueStore}. Starting a request returns an action that cancels it.
 */
public interface ChangeFeeds {
    /** Reads one page of a feed. The listener is called once, unless the request is cancelled. */
    Runnable changes(FeedRequest request, Consumer<FeedOutcome> listener);

    /** The number of this node's shards. A feed waits at the shards of every member. */
    int shardCount();

    /**
     * Signals that a key should be read again: when a replica's first reply has a version stamp
     * other than {@code knownStamp}, and whenever the key changes on a replica. The bucket needs no
     * feed.
     *
     * @param knownStamp the stamp of the version that the caller has read, or null if unknown
     */
    Runnable watch(
            Key key,
            boolean isStrong,
            @Nullable Stamp knownStamp,
            long waitNanos,
            Runnable onChange);
}
