package coterie.node;

import coterie.cluster.api.ReportService.Report;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.shard.ShardContext;
import coterie.node.migration.HintDrain;
import coterie.node.report.MemberReportService;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.StorageEngine;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.RangeScan;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Serves a member's checks for a {@link BucketChange} or a {@link HintDrain}. They travel as topics
 * of reports.
 */
final class BucketChecks implements MemberReportService.CheckHandler {

    /** With a slot: every shard uses the metadata of all earlier slots. */
    static final String APPLIED = "applied:";

    /** Like {@link #APPLIED}, and all requests that used older metadata have completed. */
    static final String DRAINED = "drained:";

    /**
     * With a bucket: the node has no record of its ordinary keys, not even a tombstone, and no
     * hints.
     */
    static final String EMPTY = "empty:";

    /** The node has no hints, and knows of no replica that may lack an ordinary write. */
    static final String DELIVERED = "delivered";

    static final String YES = "yes";
    static final String NO = "no";
    static final String RETRY = "retry";

    private static final Pattern SLOT_CHECK =
            Pattern.compile("(" + APPLIED + "|" + DRAINED + ")([0-9]{1,18})");

    /** Sends the checks of a {@link HintDrain} to all members. */
    record ForHintDrain(ShardContext shard, MetadataLog log) implements HintDrain.MemberChecks {
        private static final long TIMEOUT_NANOS = 3_000_000_000L;

        @Override
        public void checkRequestsCompleted(Consumer<Boolean> listener) {
            BucketChange.checkMembers(shard, DRAINED + log.nextSlot(), TIMEOUT_NANOS, listener);
        }

        @Override
        public void checkWritesDelivered(Consumer<Boolean> listener) {
            BucketChange.checkMembers(shard, DELIVERED, TIMEOUT_NANOS, listener);
        }
    }

    private final Shards shards;
    private final MetadataLog log;

    /** Remembered, because slow requests can make a drain outlast each check that asks for it. */
    private long drainedSlot = -1;

    private boolean isDraining;
    private boolean hasRequiredComparisons;

    BucketChecks(Shards shards, MetadataLog log) {
        this.shards = shards;
        this.log = log;
    }

    @Override
    public boolean tryServe(NodeId from, String topic, Consumer<Report> listener) {
        Consumer<String> reply = text -> listener.accept(Report.of(text));
        if (topic.startsWith(EMPTY) && Key.isClientBucket(topic.substring(EMPTY.length()))) {
            checkEmpty(topic.substring(EMPTY.length()), 0, reply);
            return true;
        }
        if (topic.equals(DELIVERED)) {
            checkDelivered(reply);
            return true;
        }
        Matcher check = SLOT_CHECK.matcher(topic);
        if (!check.matches()) {
            return false;
        }
        long slot = Long.parseLong(check.group(2));
        if (log.nextSlot().number() < slot || !log.hasCapacity()) {
            log.catchUp(from);
            reply.accept(RETRY);
        } else if (topic.startsWith(APPLIED)) {
            log.onceDurable(() -> visitShards(0, false, () -> reply.accept(YES)));
        } else if (slot <= drainedSlot) {
            reply.accept(YES);
        } else if (isDraining) {
            reply.accept(RETRY);
        } else {
            drain(() -> reply.accept(YES));
        }
        return true;
    }

    /**
     * A sloppy write does not wait for the other regions, and gets a hint for them only when it
     * times out. Comparing the regions once also covers the writes that are still in flight.
     */
    private void checkDelivered(Consumer<String> reply) {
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

    /**
     * Follows the metadata, which {@link Node#adopt} passes through the shards in the same order.
     */
    private void visitShards(int index, boolean drains, Runnable onDone) {
        if (index == shards.size()) {
            onDone.run();
            return;
        }
        Shard shard = shards.get(index);
        Runnable next = () -> visitShards(index + 1, drains, onDone);
        shard.post(drains ? () -> shard.context().requestLimiter().onceDrained(next) : next);
    }

    private void checkEmpty(String bucket, int partition, Consumer<String> reply) {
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
