/**
 * Change feeds and watches. Each shard lists a bucket's keys in the order of their last change, and
 * a consumer reads these lists on all replicas. An event is a majority read of a listed key.
 *
 * <p>{@link coterie.replication.feed.FeedReplica} serves the lists, {@link
 * coterie.replication.feed.FeedPass} turns them into events, and {@link
 * coterie.replication.feed.FeedPoll} waits for the first one. {@link
 * coterie.replication.feed.KeyWatch} needs no list.
 */
@NullMarked
package coterie.replication.feed;

import org.jspecify.annotations.NullMarked;
