package coterie.features.feed;

import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.StrongShard;
import coterie.features.strong.replica.RegisterRowDecoder;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.row.Stamp;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.scan.ChangeScan;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Serves other nodes' requests for one shard's change indexes, and their watches of its keys. */
public final class FeedReplica {
    /** The stamp of a key of this size is read at most once in {@link #STAMP_PAUSE_NANOS}. */
    private static final int LARGE_KEY_BYTES = 64 << 10;

    private static final long STAMP_PAUSE_NANOS = 10_000_000L;

    private final ShardContext shard;

    private final StrongShard strongShard;
    private final List<PartitionId> partitions;
    private final int shardCount;
    private final Waiters waiters;
    private final SharedReads<ChangeScan, Optional<ChangeScan.Result>> scans = new SharedReads<>();
    private final Map<Waiters.Topic, List<Consumer<Stamp>>> pausedStampReads = new HashMap<>();

    /**
     * @param partitions the shard's partitions
     * @param shardCount the node's number of shards
     */
    public FeedReplica(
            ShardContext shard,
            StrongShard strongShard,
            List<PartitionId> partitions,
            int shardCount) {
        this.shard = shard;

        this.strongShard = strongShard;
        this.partitions = partitions;
        this.shardCount = shardCount;
        this.waiters = new Waiters(shard, this::onKeyChanged);
    }

    public void serve(NodeId from, FeedPeerRequest<?> request) {
        switch (request) {
            case FeedPeerRequest.Changes changes -> servePage(from, changes);
            case FeedPeerRequest.AwaitChanges await -> awaitChanges(from, await);
            case FeedPeerRequest.Watch watch -> watch(from, watch);
            case FeedPeerRequest.Stamps stampRequest ->
                    shard.engine()
                            .scan(
                                    stampRequest.scan(),
                                    stamps ->
                                            shard.reply(
                                                    from,
                                                    stamps == null
                                                            ? shard.rejection(
                                                                    stampRequest, Reason.OVERLOADED)
                                                            : new FeedPeerRequest.StampsReply(
                                                                    stampRequest.id(),
                                                                    shard.epoch(),
                                                                    stamps)));
        }
    }

    private void servePage(NodeId from, FeedPeerRequest.Changes request) {
        // Checked before the scan, because the scan would miss records
        // that a repair adds afterwards.
        boolean wasComplete =
                request.epoch().equals(shard.epoch()) && isComplete(request.scan().filter());
        scan(
                request.scan(),
                page ->
                        shard.reply(
                                from,
                                page == null
                                        ? shard.rejection(request, Reason.NOT_READY)
                                        : new FeedPeerRequest.ChangePage(
                                                request.id(),
                                                shard.epoch(),
                                                shardCount,
                                                wasComplete
                                                        && request.epoch().equals(shard.epoch()),
                                                page)));
    }

    /**
     * A scan reads each changed record, and consumers that have caught up all request the same one.
     */
    private void scan(ChangeScan scan, Consumer<ChangeScan.@Nullable Result> listener) {
        scans.read(
                scan,
                0,
                onPage ->
                        shard.engine().scan(scan, page -> onPage.accept(Optional.ofNullable(page))),
                (page, _) -> listener.accept(page.orElse(null)));
    }

    private boolean isComplete(ChangeFilter filter) {
        int n =
                Collections.max(
                        FeedSources.replicationFactors(
                                shard, filter.bucket(), filter.forRegisters()));
        for (PartitionId partition : partitions) {
            if (filter.selects(partition)
                    && FeedSources.replicas(
                                    shard.rings().topology(),
                                    partition,
                                    List.of(n),
                                    filter.forRegisters())
                            .contains(shard.self())
                    && !(filter.forRegisters()
                            ? strongShard.isCompleteReplicaOf(partition)
                            : shard.trust()
                                    .evidenceFor(partition, filter.bucket(), n, n / 2 + 1)
                                    .countsForStrictRead())) {
                return false;
            }
        }
        return true;
    }

    private void awaitChanges(NodeId from, FeedPeerRequest.AwaitChanges request) {
        ChangeScan scan = request.changes().scan();
        Waiters.Waiter waiter =
                waiters.add(
                        new Waiters.RequestId(from, request.id()),
                        new Waiters.Topic(
                                scan.filter().bucket(), null, scan.filter().forRegisters()),
                        null,
                        request.waitMillis(),
                        _ -> shard.reply(from, new PeerReply.Ack(request.id(), shard.epoch())));
        if (waiter == null) {
            shard.reply(from, shard.rejection(request, Reason.OVERLOADED));
            return;
        }
        scan(
                scan,
                page -> {
                    if (page != null && page.to() > page.from().sequence()) {
                        waiter.notifyOfVersion(Stamp.NONE);
                    }
                });
    }

    private void watch(NodeId from, FeedPeerRequest.Watch request) {
        Waiters.RequestId id = new Waiters.RequestId(from, request.id());
        if (request.waitMillis() == 0) {
            waiters.cancel(id);
            return;
        }
        Key key = request.key();
        Consumer<Stamp> reply =
                stamp ->
                        shard.reply(
                                from,
                                new FeedPeerRequest.StampsReply(
                                        request.id(), shard.epoch(), List.of(stamp)));
        if (request.knownStamp() == null) {
            readStamp(key, request.isStrong(), reply);
            return;
        }
        Waiters.Waiter waiter =
                waiters.add(
                        id,
                        new Waiters.Topic(key.bucket(), key, request.isStrong()),
                        request.knownStamp(),
                        request.waitMillis(),
                        reply);
        if (waiter == null) {
            shard.reply(from, shard.rejection(request, Reason.OVERLOADED));
        } else {
            readStamp(key, request.isStrong(), waiter::notifyOfVersion);
        }
    }

    private void onKeyChanged(Key key, boolean isStrong) {
        waiters.notifyOfVersion(new Waiters.Topic(key.bucket(), null, isStrong), Stamp.NONE);
        Waiters.Topic topic = new Waiters.Topic(key.bucket(), key, isStrong);
        if (waiters.hasWaitersFor(topic)) {
            readStamp(key, isStrong, stamp -> waiters.notifyOfVersion(topic, stamp));
        }
    }

    /** Reading a stamp reads the whole value, so the watches of a large key share that read. */
    private void readStamp(Key key, boolean isStrong, Consumer<Stamp> listener) {
        List<Consumer<Stamp>> paused =
                pausedStampReads.get(new Waiters.Topic(key.bucket(), key, isStrong));
        if (paused != null) {
            paused.add(listener);
        } else if (isStrong) {
            shard.engine()
                    .readRegister(
                            key,
                            (_, registerRow) -> {
                                pauseIfLarge(key, true, registerRow.sizeBytes());
                                listener.accept(RegisterRowDecoder.stamp(registerRow));
                            });
        } else {
            shard.engine()
                    .read(
                            key,
                            lookup -> {
                                pauseIfLarge(key, false, lookup.siblings().heapBytes());
                                listener.accept(Stamp.of(key, lookup.siblings()));
                            });
        }
    }

    private void pauseIfLarge(Key key, boolean isStrong, long bytes) {
        Waiters.Topic topic = new Waiters.Topic(key.bucket(), key, isStrong);
        if (bytes < LARGE_KEY_BYTES || pausedStampReads.containsKey(topic)) {
            return;
        }
        List<Consumer<Stamp>> listeners = new ArrayList<>();
        pausedStampReads.put(topic, listeners);
        shard.environment()
                .schedule(
                        STAMP_PAUSE_NANOS,
                        () -> {
                            pausedStampReads.remove(topic);
                            if (!listeners.isEmpty()) {
                                readStamp(
                                        key,
                                        isStrong,
                                        stamp ->
                                                listeners.forEach(
                                                        listener -> listener.accept(stamp)));
                            }
                        });
    }
}
