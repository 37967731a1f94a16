package coterie.node;

import coterie.cluster.api.ChangeFeeds;
import coterie.cluster.api.Failure;
import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.FeedRequest;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.JobQueue;
import coterie.features.feed.EventReader;
import coterie.features.feed.FeedPoll;
import coterie.features.feed.KeyWatch;
import coterie.features.feed.SharedEventReader;
import coterie.ring.Key;
import coterie.storage.row.Stamp;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.scan.ChangeScan;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Starts change feeds and watches on a shard, and reads each changed key on the shard that owns it.
 */
final class FeedRouter implements ChangeFeeds {
    private final Shards shards;
    private final List<JobQueue<FeedPoll, FeedPoll>> wokenPolls;
    private final KeyValueStore ordinaryKeys;
    private final StrongKeyRouter strongKeys;
    private final List<EventReader> ordinaryReaders;
    private final List<EventReader> strongReaders;

    FeedRouter(Shards shards, KeyValueStore ordinaryKeys, StrongKeyRouter strongKeys) {
        this.shards = shards;
        this.wokenPolls = shards.stream().map(shard -> FeedPoll.newQueue(shard.context())).toList();
        this.ordinaryKeys = ordinaryKeys;
        this.strongKeys = strongKeys;
        this.ordinaryReaders = shards.stream().map(shard -> newReader(shard, false)).toList();
        this.strongReaders = shards.stream().map(shard -> newReader(shard, true)).toList();
    }

    @Override
    public Runnable changes(FeedRequest request, Consumer<FeedOutcome> listener) {
        ChangeFilter filter = request.filter();
        // Consumers of different partition ranges of one feed are spread over the shards.
        int rangeIndex =
                filter.firstPartition() / (filter.endPartition() - filter.firstPartition());
        int index = Math.floorMod(filter.bucket().hashCode() + rangeIndex, shards.size());
        Shard shard = shards.get(index);
        FeedPoll poll =
                new FeedPoll(
                        shard.context(),
                        wokenPolls.get(index),
                        request,
                        (filter.forRegisters() ? strongReaders : ordinaryReaders).get(index),
                        listener);
        if (filter.forRegisters()) {
            strongKeys.post(shard, _ -> poll.start());
        } else {
            shard.post(poll::start);
        }
        return () -> shard.post(poll::cancel);
    }

    @Override
    public int shardCount() {
        return shards.size();
    }

    private EventReader newReader(Shard shard, boolean isStrong) {
        return new SharedEventReader((row, timeoutNanos, onEvent, onFailure) ->
                readEvent(
                        row,
                        isStrong,
                        timeoutNanos,
                        event -> shard.post(() -> onEvent.accept(event)),
                        failure -> shard.post(() -> onFailure.accept(failure))));
    }

    private void readEvent(
            ChangeScan.Entry row,
            boolean isStrong,
            long timeoutNanos,
            Consumer<FeedOutcome.Event> onEvent,
            Consumer<Failure> onFailure) {
        Key key = row.key();
        Consumer<Object> listener =
                outcome -> {
                    switch (outcome) {
                        case Failure failure -> onFailure.accept(failure);
                        case ReadOutcome.Read read ->
                                onEvent.accept(new FeedOutcome.Event(key, read, null));
                        case StrongOutcome.Found found ->
                                onEvent.accept(new FeedOutcome.Event(key, null, found));
                        case StrongOutcome.Absent _ ->
                                onEvent.accept(new FeedOutcome.Event(key, null, null));
                        default -> throw new IllegalStateException("a read ended with " + outcome);
                    }
                };
        if (isStrong) {
            strongKeys.post(
                    shards.of(key),
                    strongShard ->
                            strongShard.readAtLeast(
                                    key, row.stamp(), timeoutNanos, listener::accept));
        } else {
            ordinaryKeys.get(
                    new GetRequest(
                            key,
                            row.context(),
                            null,
                            ReplicaCount.Symbolic.QUORUM,
                            Quorum.Kind.SESSION,
                            timeoutNanos),
                    listener::accept);
        }
    }

    @Override
    public Runnable watch(
            Key key,
            boolean isStrong,
            @Nullable Stamp knownStamp,
            long waitNanos,
            Runnable onChange) {
        Shard shard = shards.of(key);
        KeyWatch watch =
                new KeyWatch(shard.context(), key, isStrong, knownStamp, waitNanos, onChange);
        shard.post(watch::start);
        return () -> shard.post(watch::cancel);
    }
}
