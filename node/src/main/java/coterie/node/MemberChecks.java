package coterie.node;

import static coterie.node.barrier.MemberCheck.Verdict.NO;
import static coterie.node.barrier.MemberCheck.Verdict.RETRY;
import static coterie.node.barrier.MemberCheck.Verdict.YES;

import coterie.cluster.api.ReportService.Report;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.shard.ShardContext;
import coterie.node.barrier.MemberBarrier;
import coterie.node.barrier.MemberCheck;
import coterie.node.barrier.MemberCheck.Verdict;
import coterie.node.report.MemberReportService;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.StorageEngine;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.RangeScan;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Answers the checks that another member's {@link MemberBarrier} sends to this node as a whole. */
final class MemberChecks implements MemberReportService.CheckHandler {

    private final Shards shards;
    private final MetadataLog log;

    /** Remembered, because slow requests can make a drain outlast each check that asks for it. */
    private long drainedSlot = -1;

    private boolean isDraining;
    private boolean hasRequiredComparisons;

    MemberChecks(Shards shards, MetadataLog log) {
        this.shards = shards;
        this.log = log;
    }

    @Override
    public boolean tryServe(NodeId from, String topic, Consumer<Report> listener) {
        Consumer<Verdict> reply = verdict -> listener.accept(Report.of(verdict.text()));
        MemberCheck.OfNode check = MemberCheck.OfNode.parse(topic);
        switch (check) {
            case null -> {}
            case MemberCheck.Empty(String bucket) -> checkEmpty(bucket, 0, reply);
            case MemberCheck.Delivered _ -> checkDelivered(reply);
            case MemberCheck.Applied(long slot) ->
                    onceLearned(
                            from,
                            slot,
                            reply,
                            () ->
                                    log.onceDurable(
                                            () -> visitShards(0, false, () -> reply.accept(YES))));
            case MemberCheck.Drained(long slot) ->
                    onceLearned(from, slot, reply, () -> checkDrained(slot, reply));
        }
        return check != null;
    }

    private void onceLearned(NodeId from, long slot, Consumer<Verdict> reply, Runnable next) {
        if (log.nextSlot().number() < slot || !log.hasCapacity()) {
            log.catchUp(from);
            reply.accept(RETRY);
        } else {
            next.run();
        }
    }

    private void checkDrained(long slot, Consumer<Verdict> reply) {
        if (slot <= drainedSlot) {
            reply.accept(YES);
        } else if (isDraining) {
            reply.accept(RETRY);
        } else {
            drain(() -> reply.accept(YES));
        }
    }

    /**
     * A sloppy write does not wait for the other regions, and gets a hint for them only when it
     * times out. Comparing the regions once also covers the writes that are still in flight.
     */
    private void checkDelivered(Consumer<Verdict> reply) {
        if (!hasRequiredComparisons) {
            hasRequiredComparisons = true;
            shards.postToAll(
                    shard -> shard.ordinaryShard().lag().requireComparisonWithOtherRegions());
        }
        List<Boolean> results = new ArrayList<>();
        shards.visitInTurn(
                shard -> results.add(shard.ordinaryShard().lag().isKnownToBeZero()),
                () -> reply.accept(results.contains(false) ? RETRY : YES));
    }

    private void drain(Runnable onDone) {
        long slot = log.nextSlot().number();
        Runnable onDrained =
                () -> {
                    isDraining = false;
                    drainedSlot = slot;
                    onDone.run();
                };
        isDraining = true;
        log.onceDurable(() -> visitShards(0, true, () -> shards.first().post(onDrained)));
    }

    /** Follows the metadata, which {@link Node} passes through the shards in the same order. */
    private void visitShards(int index, boolean drains, Runnable onDone) {
        if (index == shards.size()) {
            onDone.run();
            return;
        }
        Shard shard = shards.get(index);
        Runnable next = () -> visitShards(index + 1, drains, onDone);
        shard.post(drains ? () -> shard.context().requestLimiter().onceDrained(next) : next);
    }

    private void checkEmpty(String bucket, int partition, Consumer<Verdict> reply) {
        if (partition == shards.partitionCount()) {
            reply.accept(YES);
            return;
        }
        KeyRange keys =
                new KeyRange(bucket, PartitionId.of(partition), new byte[0], null, null, false);
        RangeScan.OfRecords scan = new RangeScan.OfRecords(keys, 1, 1, DeletedRun.DISABLED);
        Shard shard = shards.of(keys.partition());
        StorageEngine engine = shard.context().engine();
        shard.post(() ->
                engine.scan(
                        scan,
                        page -> {
                            if (page == null) {
                                reply.accept(engine.isStopped() ? NO : RETRY);
                            } else if (page.entries().isEmpty()
                                    && page.resumeAfter() == null
                                    && !mayHaveUnseenKeys(shard.context(), keys)) {
                                checkEmpty(bucket, partition + 1, reply);
                            } else {
                                reply.accept(NO);
                            }
                        }));
    }

    private static boolean mayHaveUnseenKeys(ShardContext shard, KeyRange keys) {
        return shard.trust().claimFor(keys.partition(), keys.bucket()).mayBeLost()
                || !shard.engine().hintBacklogs().isEmpty();
    }
}
