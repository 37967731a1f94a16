package coterie.replication.feed;

import coterie.replication.quorum.replica.Completeness;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.StoredCells;
import coterie.replication.strong.StrongShard;
import coterie.replication.transport.message.FeedPeerRequest;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.ChangeFilter;
import coterie.storage.ChangeScan;
import coterie.storage.Stamp;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/** Serves other nodes' requests for one shard's change indexes, and their watches of its keys. */
public final class FeedReplica {
    private final ShardContext shard;
    private final Completeness completeness;
    private final StrongShard strong;
    private final List<PartitionId> partitions;
    private final int shards;
    private final Waiters waiters;

    /**
     * @param partitions those of the shard
     * @param shards the number of shards of the node
     */
    public FeedReplica(
            ShardContext shard,
            Completeness completeness,
            StrongShard strong,
            List<PartitionId> partitions,
            int shards) {
        this.shard = shard;
        this.completeness = completeness;
        this.strong = strong;
        this.partitions = partitions;
        this.shards = shards;
        this.waiters = new Waiters(shard, this::changed);
    }

    public void serve(NodeId from, FeedPeerRequest<?> request) {
        switch (request) {
            case FeedPeerRequest.Changes changes -> page(from, changes);
            case FeedPeerRequest.AwaitChanges await -> await(from, await);
            case FeedPeerRequest.Watch watch -> watch(from, watch);
            case FeedPeerRequest.Stamps asked ->
                    shard.engine()
                            .scan(
                                    asked.scan(),
                                    stamps ->
                                            shard.reply(
                                                    from,
                                                    stamps == null
                                                            ? overloaded(asked)
                                                            : new PeerReply.Stamped(
                                                                    asked.id(),
                                                                    shard.epoch(),
                                                                    stamps)));
        }
    }

    private PeerReply overloaded(PeerRequest<?> request) {
        return new PeerReply.Refused(request.id(), shard.epoch(), PeerReply.Reason.OVERLOADED);
    }

    private void page(NodeId from, FeedPeerRequest.Changes request) {
        // Checked before the scan, which would miss what a repair brings after it.
        boolean wasComplete =
                request.epoch().equals(shard.epoch()) && isComplete(request.scan().filter());
        shard.engine()
                .scan(
                        request.scan(),
                        page ->
                                shard.reply(
                                        from,
                                        page == null
                                                ? new PeerReply.Refused(
                                                        request.id(),
                                                        shard.epoch(),
                                                        PeerReply.Reason.NOT_READY)
                                                : new PeerReply.ChangePage(
                                                        request.id(),
                                                        shard.epoch(),
                                                        shards,
                                                        wasComplete
                                                                && request.epoch()
                                                                        .equals(shard.epoch()),
                                                        page)));
    }

    private boolean isComplete(ChangeFilter filter) {
        int n = Collections.max(FeedSources.factors(shard, filter.bucket(), filter.ofCells()));
        for (PartitionId partition : partitions) {
            if (filter.selects(partition)
                    && shard.holders().isOne(partition, shard.self(), n)
                    && !(filter.ofCells()
                            ? strong.isWhole(partition)
                            : completeness.countsFor(partition, filter.bucket(), n, n / 2 + 1))) {
                return false;
            }
        }
        return true;
    }

    private void await(NodeId from, FeedPeerRequest.AwaitChanges request) {
        ChangeScan scan = request.changes().scan();
        Waiters.Waiter waiter =
                waiters.add(
                        new Waiters.RequestId(from, request.id()),
                        new Waiters.Topic(scan.filter().bucket(), null, scan.filter().ofCells()),
                        null,
                        request.waitMillis(),
                        _ -> shard.reply(from, new PeerReply.Present(request.id(), shard.epoch())));
        if (waiter == null) {
            shard.reply(from, overloaded(request));
            return;
        }
        shard.engine()
                .scan(
                        scan,
                        page -> {
                            if (page != null && page.to() > page.from().number()) {
                                waiter.offer(Stamp.NONE);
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
                                new PeerReply.Stamped(request.id(), shard.epoch(), List.of(stamp)));
        if (request.known() == null) {
            readStamp(key, request.isStrong(), reply);
            return;
        }
        Waiters.Waiter waiter =
                waiters.add(
                        id,
                        new Waiters.Topic(key.bucket(), key, request.isStrong()),
                        request.known(),
                        request.waitMillis(),
                        reply);
        if (waiter == null) {
            shard.reply(from, overloaded(request));
        } else {
            readStamp(key, request.isStrong(), waiter::offer);
        }
    }

    private void changed(Key key, boolean isStrong) {
        waiters.offer(new Waiters.Topic(key.bucket(), null, isStrong), Stamp.NONE);
        Waiters.Topic topic = new Waiters.Topic(key.bucket(), key, isStrong);
        if (waiters.has(topic)) {
            readStamp(key, isStrong, stamp -> waiters.offer(topic, stamp));
        }
    }

    private void readStamp(Key key, boolean isStrong, Consumer<Stamp> listener) {
        if (isStrong) {
            shard.engine().readCells(key, (_, cell) -> listener.accept(StoredCells.stamp(cell)));
        } else {
            shard.engine().read(key, held -> listener.accept(Stamp.of(key, held.siblings())));
        }
    }
}
