package coterie.replication.repair;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.repair.hint.HintWriter;
import coterie.replication.shard.BackgroundBudget;
import coterie.replication.shard.Environment;
import coterie.replication.shard.JobQueue;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.DeletedRun;
import coterie.storage.KeyRange;
import coterie.storage.Merge;
import coterie.storage.Page;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.RangeEntry;
import coterie.storage.RangeScan;
import coterie.storage.RecordLookup;
import coterie.storage.ReplicatedRecord;
import coterie.storage.Scan;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives a bucket's existing keys more replicas after its n was raised. A record stores its own
 * replica count, so this raises that count, and records pending repairs, which copy the records.
 *
 * <p>Progress is not stored. While a bucket remembers a lower n, its records are checked again
 * after a start, a ring change and a late hint. After a crash, {@link OrdinaryLag} stands in for
 * repairs that were not recorded yet.
 */
public final class ReplicaCountRaiser {

    private static final int PAGE_RECORDS = 64;

    private final ShardContext shard;
    private final List<PartitionId> partitions;
    private final JobQueue<Job, Boolean> jobs;
    private final Set<Job> due = new LinkedHashSet<>();

    /** The jobs that have raised records, until their pending repairs are durable. */
    private final Set<Job> unrecorded = new LinkedHashSet<>();

    private final Set<Job> copying = new LinkedHashSet<>();
    private Map<String, Raise> raises = new TreeMap<>();

    /** Records with a replica count of at least {@code from} should have {@code to} replicas. */
    public record Raise(int from, int to) {

        /** Returns the raises by bucket. */
        public static SortedMap<String, Raise> allIn(ClusterMetadata metadata) {
            SortedMap<String, Raise> raises = new TreeMap<>();
            metadata.buckets()
                    .forEach((bucket, properties) -> {
                        List<Integer> earlier = properties.earlierN().values();
                        if (!earlier.isEmpty() && earlier.getFirst() < properties.n()) {
                            raises.put(bucket, new Raise(earlier.getFirst(), properties.n()));
                        }
                    });
            return raises;
        }

        private boolean appliesTo(int replicaCount) {
            return from <= replicaCount && replicaCount < to;
        }

        /** It carries no value, so it cannot restore a record that was purged since the scan. */
        private Merge merge() {
            return new Merge(new ReplicatedRecord(Siblings.NONE, to), false);
        }
    }

    private record Job(String bucket, PartitionId partition, Raise raise) {}

    public ReplicaCountRaiser(ShardContext shard, List<PartitionId> partitions) {
        this.shard = shard;
        this.partitions = partitions;
        this.jobs = new JobQueue<>(shard.environment(), 1, this::run, this::onJobEnded);
    }

    /** Checks the buckets whose n has changed. */
    public void onMetadataChanged() {
        Map<String, Raise> previous = raises;
        raises = Raise.allIn(shard.rings().metadata());
        raises.forEach((bucket, raise) -> {
            if (!raise.equals(previous.get(bucket))) {
                check(bucket, raise);
            }
        });
    }

    /** Checks all raised buckets, because records of an earlier n may have arrived. */
    public void checkAll() {
        raises = Raise.allIn(shard.rings().metadata());
        raises.forEach(this::check);
    }

    private void check(String bucket, Raise raise) {
        partitions.stream()
                .filter(partition -> shard.placement().isReplica(partition, shard.self()))
                .forEach(partition -> add(new Job(bucket, partition, raise)));
    }

    /** Must be called after the hint's own update was queued. */
    public void onHintReceived(WriteRequest.DeliverHint hint) {
        Key key = hint.key();
        Raise raise = raises.get(key.bucket());
        if (raise != null && raise.appliesTo(hint.record().replicaCount())) {
            Job job = new Job(key.bucket(), shard.rings().partitionOf(key), raise);
            due.add(job);
            shard.engine()
                    .update(
                            key,
                            raise.merge(),
                            _ -> {
                                unrecorded.add(job);
                                add(job);
                            });
        }
    }

    private void add(Job job) {
        due.add(job);
        jobs.add(job);
    }

    private void onJobEnded(Job job, boolean isDone) {
        if (!isDone) {
            due.add(job);
            jobs.addAfter(AntiEntropy.RETRY_NANOS, job);
        }
    }

    /** Skips the scan if the Merkle trees show that no record of any bucket has such a count. */
    private void run(Job job, Consumer<Boolean> onEnded) {
        due.remove(job);
        readRoot(
                job,
                job.raise.from,
                all ->
                        readRoot(
                                job,
                                job.raise.to,
                                raised -> {
                                    if (all != null && all.equals(raised)) {
                                        recordRepairs(job, onEnded);
                                    } else {
                                        scan(job, null, onEnded);
                                    }
                                }));
    }

    private void readRoot(Job job, int minCount, Consumer<@Nullable VersionDigest> listener) {
        shard.engine()
                .readTreeNode(
                        TreeQuery.root(job.partition, minCount),
                        root ->
                                listener.accept(
                                        root != null && root.trusted() ? root.digest() : null));
    }

    private void scan(Job job, @Nullable Key after, Consumer<Boolean> onEnded) {
        // A job outlives a forgotten earlier n, but not another change of n.
        if (shard.rings().bucketProperties(job.bucket).n() != job.raise.to) {
            recordRepairs(job, onEnded);
            return;
        }
        byte[] from = after == null ? null : KeyRange.successor(after.bytes());
        KeyRange keys = new KeyRange(job.bucket, job.partition, new byte[0], from, null, false);
        long maxBytes = shard.budget().maxScanPageBytes();
        shard.engine()
                .scan(
                        new RangeScan.OfRecords(keys, PAGE_RECORDS, maxBytes, DeletedRun.DISABLED),
                        page -> {
                            if (page == null || shard.engine().isFull()) {
                                onEnded.accept(false);
                            } else {
                                raisePage(job, page, onEnded);
                            }
                        });
    }

    private void raisePage(
            Job job, Page<RangeEntry<RecordLookup>, Key> page, Consumer<Boolean> onEnded) {
        List<Scan.Entry> entries = new ArrayList<>();
        List<Key> keys = new ArrayList<>();
        for (RangeEntry<RecordLookup> entry : page.entries()) {
            if (entry instanceof RangeEntry.Stored(Key key, RecordLookup.Found found)) {
                entries.add(new Scan.Entry(key, found));
                if (job.raise.appliesTo(found.record().replicaCount())) {
                    keys.add(key);
                }
            }
        }
        Key resume = page.resumeAfter();
        Runnable next =
                resume == null
                        ? () -> recordRepairs(job, onEnded)
                        : () -> scan(job, resume, onEnded);
        long bytes = BackgroundBudget.readCostBytes(new Page<>(entries, resume));
        if (keys.isEmpty()) {
            shard.environment().schedule(shard.budget().spend(bytes), next);
            return;
        }
        unrecorded.add(job);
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
        keys.forEach(key -> shard.engine().update(key, job.raise.merge(), listener));
    }

    private List<PendingRepair> repairsOf(Job job) {
        return shard.placement().readReplicas(job.partition).nodes(job.raise.to).stream()
                .filter(peer -> !peer.equals(shard.self()))
                .map(peer ->
                        new PendingRepair(job.partition, peer, PendingRepair.Reason.MISSED_HINT))
                .toList();
    }

    private void recordRepairs(Job job, Consumer<Boolean> onEnded) {
        List<PendingRepair> repairs = new ArrayList<>(repairsOf(job));
        if (!unrecorded.remove(job) || repairs.isEmpty()) {
            onEnded.accept(true);
            return;
        }
        // The engine does not report a failed commit.
        Runnable onTimeout =
                () -> {
                    repairs.clear();
                    unrecorded.add(job);
                    onEnded.accept(false);
                };
        Environment.Timer timer =
                shard.environment().schedule(HintWriter.RECORD_REPAIR_TIMEOUT_NANOS, onTimeout);
        for (PendingRepair repair : List.copyOf(repairs)) {
            shard.engine()
                    .updatePendingRepairs(
                            new PendingRepairChange.MarkPending(repair),
                            () -> {
                                if (repairs.remove(repair) && repairs.isEmpty()) {
                                    timer.cancel();
                                    copying.add(job);
                                    onEnded.accept(true);
                                }
                            });
        }
    }

    /** Adds, for each bucket, the partitions whose keys may still lack replicas. */
    public void reportTo(Map<String, Set<Integer>> uncopied) {
        Set<PendingRepair> pending = shard.engine().pendingRepairs().keySet();
        copying.removeIf(job -> Collections.disjoint(pending, repairsOf(job)));
        Stream.of(due, jobs.running(), copying)
                .flatMap(Collection::stream)
                .forEach(job ->
                        uncopied.computeIfAbsent(job.bucket, _ -> new TreeSet<>())
                                .add(job.partition.value()));
    }
}
