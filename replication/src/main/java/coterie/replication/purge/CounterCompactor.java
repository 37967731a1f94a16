package coterie.replication.purge;

import coterie.cluster.environment.Event;
import coterie.cluster.environment.JobQueue;
import coterie.cluster.environment.TaskGroup;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PageWindow;
import coterie.cluster.shard.ShardContext;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.replication.repair.RepairRequest.Phase;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.FoldScan;
import coterie.storage.update.Change;
import coterie.storage.update.FoldCounters;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.PackedEntries;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps map counters small by summing their partial totals into one, which is called {@code
 * CounterFolding}. It relies on the same {@link PurgeProof} as tombstone purging. Only a
 * partition's first primary folds, because two concurrent folds could count a total twice.
 */
public final class CounterCompactor {

    private static final long BYTES_PER_TOTAL = 64;

    /** A fold takes two round trips, so this allows up to 640 maps a second if each is 100 ms. */
    private static final int MAX_FOLDS_IN_FLIGHT = 128;

    /**
     * The limit on partitions that are scanned at once. Each has one page of maps in the queue of
     * folds, so the partitions take turns.
     */
    private static final int MAX_RUNNING_PARTITIONS = 8;

    private final ShardContext shard;
    private final BiPredicate<PartitionId, Long> isCoveredByPurgeProof;
    private final JobQueue<PartitionId, Boolean> jobs;
    private final JobQueue<Fold, Boolean> folds;

    private final Map<PartitionId, Unfolded> unfolded = new TreeMap<>();
    private volatile @Nullable Long oldestUnfoldedNanos;

    private record Fold(
            PartitionId partition, Epoch epoch, FoldScan.Entry map, Consumer<Boolean> onResult) {}

    /**
     * A partition's backlog: at {@code sinceNanos}, a pass could not fold some maps whose totals
     * were listed up to {@code commit}.
     */
    private record Unfolded(long commit, long sinceNanos) {}

    /**
     * @param isCoveredByPurgeProof whether the {@link PurgeProof} of a partition covers a commit
     */
    CounterCompactor(ShardContext shard, BiPredicate<PartitionId, Long> isCoveredByPurgeProof) {
        this.shard = shard;
        this.isCoveredByPurgeProof = isCoveredByPurgeProof;
        this.jobs =
                new JobQueue<>(
                        shard.environment(),
                        MAX_RUNNING_PARTITIONS,
                        this::foldPartition,
                        (_, _) -> {});
        this.folds =
                new JobQueue<>(
                        shard.environment(),
                        MAX_FOLDS_IN_FLIGHT,
                        this::fold,
                        (fold, isFolded) -> fold.onResult.accept(isFolded));
    }

    /** Proposes to fold each map of the partition that has too many totals. */
    void schedule(PartitionId partition) {
        // Two passes over one partition would fold a map concurrently.
        if (!jobs.running().contains(partition)) {
            jobs.add(partition);
        }
    }

    private void foldPartition(PartitionId partition, Consumer<Boolean> onDone) {
        Epoch epoch = shard.epoch();
        LongSummaryStatistics leftCommits = new LongSummaryStatistics();
        PageWindow.<FoldScan.Entry, Key>scanAlone(
                shard,
                after -> new FoldScan(partition, after, false),
                () -> epoch.equals(shard.epoch()),
                (page, next) -> {
                    TaskGroup tasks = new TaskGroup(() -> next.accept(0));
                    for (FoldScan.Entry map : page.entries()) {
                        Runnable onEnded = tasks.add();
                        Consumer<Boolean> onResult =
                                isFolded -> {
                                    if (!isFolded) {
                                        leftCommits.accept(map.commit());
                                    }
                                    onEnded.run();
                                };
                        folds.add(new Fold(partition, epoch, map, onResult));
                    }
                    tasks.close();
                },
                () -> {
                    if (epoch.equals(shard.epoch())) {
                        recordBacklog(partition, leftCommits);
                    }
                    onDone.accept(true);
                });
    }

    /**
     * Records what a pass could not fold. The index stores no times, so the backlog's age counts
     * from the first pass that left any of the maps that still remain.
     */
    private void recordBacklog(PartitionId partition, LongSummaryStatistics leftCommits) {
        Unfolded earlier = unfolded.get(partition);
        if (leftCommits.getCount() == 0) {
            unfolded.remove(partition);
        } else if (earlier == null || leftCommits.getMin() > earlier.commit) {
            unfolded.put(
                    partition, new Unfolded(leftCommits.getMax(), shard.environment().nanos()));
        }
        publishBacklog();
    }

    /** Forgets the backlog of the partitions that another node now folds. */
    void onRingChanged() {
        unfolded.keySet()
                .removeIf(partition ->
                        !shard.placement().readReplicas(partition).first().equals(shard.self()));
        publishBacklog();
    }

    private void publishBacklog() {
        oldestUnfoldedNanos =
                unfolded.values().stream()
                        .map(Unfolded::sinceNanos)
                        .reduce((first, second) -> first - second < 0 ? first : second)
                        .orElse(null);
    }

    /** How much longer than two rounds of repair a map has awaited its fold, or 0. Thread-safe. */
    long overdueMillis() {
        Long sinceNanos = oldestUnfoldedNanos;
        long millis =
                sinceNanos == null ? 0 : (shard.environment().nanos() - sinceNanos) / 1_000_000;
        return Math.max(0, millis - 2 * shard.settings().repair().intervalMillis());
    }

    private void fold(Fold fold, Consumer<Boolean> onDone) {
        // Skip the map while a peer is down. The fold would fail, and listing the totals again
        // would give them a new commit, which hides the age of the backlog.
        if (!fold.epoch.equals(shard.epoch())
                || !isFinal(fold.partition, fold.map)
                || !peersOf(fold.partition, fold.map).stream().allMatch(shard::isResponsive)) {
            onDone.accept(false);
            return;
        }
        long pauseNanos = shard.budget().spendOnWrite(fold.map.totals().size() * BYTES_PER_TOTAL);
        Consumer<Boolean> afterPause =
                isFolded -> shard.environment().schedule(pauseNanos, () -> onDone.accept(isFolded));
        new FoldProposal(fold.partition, fold.map, afterPause).start();
    }

    private List<NodeId> peersOf(PartitionId partition, FoldScan.Entry map) {
        return shard.placement().readReplicas(partition).followers(map.replicaCount());
    }

    /**
     * Whether the map's listed totals are final, because a purge proof covers the list. An empty
     * list needs no proof, and waiting for one would only delay the next listing.
     */
    private boolean isFinal(PartitionId partition, FoldScan.Entry map) {
        return map.totals().isEmpty() || isCoveredByPurgeProof.test(partition, map.commit());
    }

    /** Serves a request from the first primary. */
    public void serve(RepairRequest.FoldTotals request, Consumer<PeerReply> listener) {
        Consumer<List<CounterSubtotalVersion>> replyWithTotals =
                totals ->
                        listener.accept(
                                new RepairReply.Totals(request.id(), shard.epoch(), totals));
        if (request.phase() == Phase.DROP) {
            shard.engine()
                    .update(
                            request.key(),
                            newFoldUpdate(List.of()),
                            _ -> replyWithTotals.accept(List.of()));
            return;
        }
        shard.engine()
                .scan(
                        new FoldScan(request.partition(), request.key(), true),
                        page -> {
                            if (page != null && page.entries().isEmpty()) {
                                replyWithTotals.accept(List.of());
                            } else if (page != null
                                    && isFinal(request.partition(), page.entries().getFirst())) {
                                replyWithTotals.accept(page.entries().getFirst().totals());
                            } else {
                                listener.accept(
                                        new PeerReply.Refused(
                                                request.id(),
                                                shard.epoch(),
                                                PeerReply.Reason.NOT_READY));
                            }
                        });
    }

    private FoldCounters newFoldUpdate(List<CounterSubtotalVersion> commonTotals) {
        return new FoldCounters(commonTotals, shard.clusterClock().trustedMillisOrRequestGrant());
    }

    /**
     * Collects one map's final totals from the other replicas, locally folds those that all
     * replicas reported, and then tells the replicas to list their totals again. A small folded map
     * spreads with the next write or repair.
     */
    private final class FoldProposal extends Operation<Boolean> implements UpdateListener {

        private final PartitionId partition;
        private final Key key;
        private final List<NodeId> peers;
        private final Set<CounterSubtotalVersion> commonTotals;
        private int pendingReplies;
        private volatile boolean isOutdated;

        FoldProposal(PartitionId partition, FoldScan.Entry map, Consumer<Boolean> onDone) {
            super(shard, PurgeOperation.TIMEOUT_NANOS, onDone);
            this.partition = partition;
            this.key = map.key();
            this.peers = peersOf(partition, map);
            this.commonTotals = new LinkedHashSet<>(map.totals());
        }

        void start() {
            armDeadline();
            if (commonTotals.isEmpty()) {
                foldLocally();
            } else {
                sendToPeers(Phase.AGREE, this::foldLocally);
            }
        }

        private void foldLocally() {
            shard.engine().update(key, newFoldUpdate(List.copyOf(commonTotals)), this);
        }

        private void sendToPeers(Phase phase, Runnable onDone) {
            pendingReplies = peers.size();
            if (peers.isEmpty()) {
                onDone.run();
            }
            for (NodeId peer : peers) {
                call(
                        peer,
                        id ->
                                new RepairRequest.FoldTotals(
                                        id, shard.epoch(), partition, phase, key),
                        reply -> {
                            commonTotals.retainAll(new HashSet<>(reply.totals()));
                            if (--pendingReplies == 0) {
                                onDone.run();
                            }
                        },
                        _ -> finish(false));
            }
        }

        @Override
        public boolean isCallerWaiting() {
            return !isOutdated && remainingNanos() > 0;
        }

        @Override
        public void onCompleted(UpdateOutcome outcome) {
            if (outcome instanceof UpdateOutcome.Durable(Change.Store store)) {
                shard.recordEvent(Event.COUNTER_TOTALS_FOLDED);
                if (store.record().siblings().isLargeMap()
                        || commonTotals.size() >= PackedEntries.MIN_ENTRIES) {
                    replicate(store.record());
                }
            }
            sendToPeers(Phase.DROP, () -> finish(true));
        }

        /**
         * Sends the folded map to the other replicas. Updates of a large map are replicated as
         * patches, which do not carry a fold, so the next write would not spread it.
         */
        private void replicate(StoredRecord folded) {
            for (NodeId peer : peers) {
                call(
                        peer,
                        id ->
                                new WriteRequest.Replicate(
                                        id,
                                        shard.epoch(),
                                        key,
                                        folded.toReplicated(),
                                        null,
                                        remainingMillis()),
                        _ -> {},
                        _ -> {});
            }
        }

        @Override
        protected void onRingChanged() {
            isOutdated = true;
            finish(false);
        }

        @Override
        protected void onDeadline() {
            finish(false);
        }
    }
}
