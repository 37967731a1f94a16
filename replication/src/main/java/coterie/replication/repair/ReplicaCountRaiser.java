package coterie.replication.repair;

import coterie.cluster.bucket.QuorumChange;
import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.environment.JobQueue;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.shard.ShardContext;
import coterie.replication.replica.CorruptRecords;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.Page;
import coterie.storage.scan.RangeEntry;
import coterie.storage.scan.RangeScan;
import coterie.storage.scan.Scan;
import coterie.storage.update.Merge;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Siblings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Does a shard's part of each {@link QuorumChange}: it gives all its records of the bucket to the
 * current replicas. A record stores its own replica count, so a <em>pass</em> first raises that
 * count if necessary, and then has the partition compared with the other replicas.
 *
 * <p>The first pass begins at once, even with members down. Only a <em>final</em> pass proves
 * anything: it begins when no further record of the earlier settings can arrive. Progress is not
 * stored, so a pass begins again after a start or a ring change.
 */
public final class ReplicaCountRaiser {

    private static final int PAGE_RECORDS = 64;
    private static final long POLL_NANOS = 500_000_000L;

    private final ShardContext shard;
    private final CorruptRecords corruptRecords;
    private final AntiEntropy antiEntropy;
    private final List<PartitionId> partitions;
    private final JobQueue<Pass, Boolean> jobs;
    private final Map<String, Pass> passes = new TreeMap<>();

    /**
     * When each partition's scan ended. Only a comparison that begins later is certain to copy the
     * records that the scan has raised.
     */
    private final Map<PartitionId, Long> scannedAtNanos = new TreeMap<>();

    private Map<String, Goal> drained = Map.of();

    /** The n that a bucket's records must reach, and the settings that they come from. */
    public record Goal(int n, QuorumChange change) {

        /** Returns the goals by bucket. */
        public static Map<String, Goal> allIn(ClusterMetadata metadata) {
            Map<String, Goal> goals = new TreeMap<>();
            metadata.buckets()
                    .changing()
                    .forEach((name, bucket) ->
                            goals.put(name, new Goal(bucket.n(), bucket.quorumChange())));
            return goals;
        }

        /**
         * The lowest n of the bucket's current and earlier settings. A record with fewer replicas
         * was written with its own N, and is not raised.
         */
        private int lowestN() {
            return Math.min(n, change.earlierW().firstKey());
        }

        private boolean raises(int replicaCount) {
            return lowestN() <= replicaCount && replicaCount < n;
        }

        /**
         * The update that raises a record's replica count. It carries no value, so it cannot
         * restore a record that was purged since the scan.
         */
        private Merge merge() {
            return new Merge(new ReplicatedRecord(Siblings.NONE, n), false);
        }
    }

    private record Plan(String bucket, Goal goal, Epoch epoch, boolean isFinal) {}

    private static final class Pass {
        final Plan plan;
        final Deque<PartitionId> unscanned = new ArrayDeque<>();
        final Set<PartitionId> uncompared = new TreeSet<>();

        Pass(Plan plan) {
            this.plan = plan;
        }

        boolean isDone() {
            return unscanned.isEmpty() && uncompared.isEmpty();
        }
    }

    public ReplicaCountRaiser(
            RepairContext repair, AntiEntropy antiEntropy, List<PartitionId> partitions) {
        this.shard = repair.shard();
        this.corruptRecords = repair.corruptRecords();
        this.antiEntropy = antiEntropy;
        this.partitions = partitions;
        this.jobs =
                new JobQueue<>(shard.environment(), 1, this::scanNextPartition, this::onScanEnded);
    }

    /** Sets the goals for which no member has a request or a hint of the earlier settings. */
    public void onDrained(Map<String, Goal> goals) {
        drained = goals;
        reconcile();
    }

    /** Starts the passes that the current metadata needs. */
    public void reconcile() {
        Map<String, Goal> goals = Goal.allIn(shard.rings().metadata());
        // If an operator has told the cluster to forget the change, its pass still runs to the end,
        // unless the bucket's n has changed again.
        passes.values()
                .removeIf(pass ->
                        !goals.containsKey(pass.plan.bucket)
                                && (pass.isDone()
                                        || shard.rings().bucketProperties(pass.plan.bucket).n()
                                                != pass.plan.goal.n));
        goals.forEach((bucket, goal) -> {
            boolean isFinal =
                    goal.equals(drained.get(bucket)) && shard.placement().isRebalanceComplete();
            Plan plan = new Plan(bucket, goal, shard.epoch(), isFinal);
            Pass previous = passes.get(bucket);
            if (previous == null || !previous.plan.equals(plan)) {
                Pass pass = new Pass(plan);
                partitions.stream()
                        .filter(partition -> shard.placement().isReplica(partition, shard.self()))
                        .forEach(pass.unscanned::add);
                passes.put(bucket, pass);
                jobs.add(pass);
            }
        });
    }

    private boolean hasWork(Pass pass) {
        return pass.equals(passes.get(pass.plan.bucket)) && !pass.unscanned.isEmpty();
    }

    private void onScanEnded(Pass pass, boolean hasSucceeded) {
        if (!hasWork(pass)) {
            return;
        }
        if (hasSucceeded) {
            pass.unscanned.remove();
            jobs.add(pass);
        } else {
            jobs.addAfter(AntiEntropy.RETRY_NANOS, pass);
        }
    }

    /**
     * Reads only one record if the Merkle trees show that no record of any bucket needs raising.
     */
    private void scanNextPartition(Pass pass, Consumer<Boolean> onEnded) {
        // A final pass waits while the shard is being refilled, or may have been rolled back,
        // because repair may still bring it records with the earlier n.
        if (!hasWork(pass)
                || (pass.plan.isFinal
                        && !(shard.isRollbackCheckDone() && shard.trust().isVerified()))) {
            onEnded.accept(false);
            return;
        }
        PartitionId partition = pass.unscanned.element();
        Goal goal = pass.plan.goal;
        if (goal.lowestN() == goal.n) {
            scan(pass, null, true, onEnded);
            return;
        }
        readRoot(
                partition,
                goal.lowestN(),
                all ->
                        readRoot(
                                partition,
                                goal.n,
                                raised ->
                                        scan(
                                                pass,
                                                null,
                                                all != null && all.equals(raised),
                                                onEnded)));
    }

    private void readRoot(
            PartitionId partition, int minCount, Consumer<@Nullable VersionDigest> listener) {
        shard.engine()
                .readTreeNode(
                        TreeQuery.root(partition, minCount),
                        root ->
                                listener.accept(
                                        root != null && root.trusted() ? root.digest() : null));
    }

    private void scan(Pass pass, @Nullable Key after, boolean isRaised, Consumer<Boolean> onEnded) {
        if (!hasWork(pass)) {
            onEnded.accept(false);
            return;
        }
        byte[] from = after == null ? null : KeyRange.successor(after.bytes());
        KeyRange keys =
                new KeyRange(
                        pass.plan.bucket, pass.unscanned.element(), new byte[0], from, null, false);
        long maxBytes = shard.budget().maxScanPageBytes();
        shard.engine()
                .scan(
                        new RangeScan.OfRecords(
                                keys, isRaised ? 1 : PAGE_RECORDS, maxBytes, DeletedRun.DISABLED),
                        page -> {
                            if (page == null || (!isRaised && shard.engine().isFull())) {
                                onEnded.accept(false);
                            } else if (after == null
                                    && page.entries().isEmpty()
                                    && page.resumeAfter() == null) {
                                onEnded.accept(true); // there is nothing to compare
                            } else if (isRaised) {
                                requireComparison(pass, onEnded);
                            } else {
                                raisePage(pass, page, onEnded);
                            }
                        });
    }

    private void raisePage(
            Pass pass, Page<RangeEntry<RecordLookup>, Key> page, Consumer<Boolean> onEnded) {
        List<Scan.Entry> entries = new ArrayList<>();
        List<Key> keys = new ArrayList<>();
        for (RangeEntry<RecordLookup> entry : page.entries()) {
            if (entry instanceof RangeEntry.Stored(Key key, RecordLookup lookup)
                    && lookup.isLost()
                    && !lookup.siblings().isLost()) {
                corruptRecords.recoverRecord(key);
            } else if (entry instanceof RangeEntry.Stored(Key key, RecordLookup.Found found)) {
                entries.add(new Scan.Entry(key, found));
                if (pass.plan.goal.raises(found.record().replicaCount())) {
                    keys.add(key);
                }
            }
        }
        Key resume = page.resumeAfter();
        Runnable next =
                resume == null
                        ? () -> requireComparison(pass, onEnded)
                        : () -> scan(pass, resume, false, onEnded);
        long bytes = BackgroundBudget.readCostBytes(new Page<>(entries, resume));
        if (keys.isEmpty()) {
            shard.environment().schedule(shard.budget().spend(bytes), next);
            return;
        }
        List<UpdateOutcome> outcomes = new ArrayList<>();
        UpdateListener listener =
                outcome -> {
                    outcomes.add(outcome);
                    if (outcomes.size() < keys.size()) {
                        return;
                    }
                    if (outcomes.stream().allMatch(UpdateOutcome.Durable.class::isInstance)) {
                        shard.environment().schedule(shard.budget().spendOnWrite(bytes), next);
                    } else {
                        onEnded.accept(false);
                    }
                };
        keys.forEach(key -> shard.engine().update(key, pass.plan.goal.merge(), listener));
    }

    private void requireComparison(Pass pass, Consumer<Boolean> onEnded) {
        if (scannedAtNanos.isEmpty()) {
            shard.environment().schedule(POLL_NANOS, this::pollComparisons);
        }
        PartitionId partition = pass.unscanned.element();
        pass.uncompared.add(partition);
        scannedAtNanos.put(partition, shard.environment().nanos());
        onEnded.accept(true);
    }

    private void pollComparisons() {
        Set<PartitionId> compared = new TreeSet<>();
        scannedAtNanos.forEach((partition, nanos) -> {
            if (antiEntropy.isVerifiedWithAllSince(partition, nanos)) {
                compared.add(partition);
            }
        });
        scannedAtNanos.keySet().removeAll(compared);
        passes.values().forEach(pass -> pass.uncompared.removeAll(compared));
        if (!scannedAtNanos.isEmpty()) {
            shard.environment().schedule(POLL_NANOS, this::pollComparisons);
        }
    }

    /** Whether the final pass for this check and epoch is done. */
    public boolean isCopied(IsCopied query) {
        Pass pass = passes.get(query.bucket());
        return pass != null
                && pass.isDone()
                && pass.plan.isFinal
                && pass.plan.epoch.equals(query.epoch())
                && pass.plan.goal.change.checkId() == query.checkId()
                && (pass.plan.goal.lowestN() == pass.plan.goal.n
                        || !corruptRecords.hasUnsharedLoss(query.bucket()));
    }

    /** Adds, for each bucket, the partitions whose keys may still lack replicas. */
    public void reportTo(Map<String, Set<Integer>> uncopied) {
        passes.forEach((bucket, pass) ->
                Stream.concat(pass.unscanned.stream(), pass.uncompared.stream())
                        .forEach(partition ->
                                uncopied.computeIfAbsent(bucket, _ -> new TreeSet<>())
                                        .add(partition.value())));
    }
}
