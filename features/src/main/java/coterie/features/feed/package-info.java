/**
 * Change feeds and watches. Each shard has a change index, which lists a bucket's keys in the order
 * of their last change. A consumer reads the indexes of all replicas, and each listed key is read
 * from a majority to produce an event.
 *
 * <p>{@link coterie.features.feed.FeedReplica} serves the indexes, {@link
 * coterie.features.feed.FeedPass} turns their rows into events, and {@link
 * coterie.features.feed.FeedPoll} waits until there is an event. {@link
 * coterie.features.feed.KeyWatch} watches a single key, and needs no index.
 */
@NullMarked
package coterie.features.feed;

import org.jspecify.annotations.NullMarked;
