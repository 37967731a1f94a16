package coterie.replication.transfer;

import coterie.cluster.environment.Backoff;
import coterie.cluster.environment.Event;
import coterie.cluster.shard.ShardContext;
import coterie.replication.repair.CommonRecords;
import coterie.replication.repair.PageFetch;
import coterie.replication.repair.RepairContext;
import coterie.replication.repair.RepairSession;
import coterie.ring.Epoch;
import coterie.ring.HashRange;
import coterie.ring.IncomingReplica;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.storage.row.StoredRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Builds one new replica of a partition. It copies the missing records from one old replica, and
 * then compares with all old replicas, because an acknowledged write may be on any W of them.
 *
 * <p>A failed attempt passes its progress to the next: the last page copied, from whichever
 * replica, and the old replicas already compared. Correctness depends only on the comparisons.
 * Copying only makes them cheap.
 */
final class PartitionFetch {

    private static final Backoff RETRY_BACKOFF = new Backoff(250_000_000L, 5_000_000_000L);

    private final RepairContext repairContext;
    private final ShardContext shard;
    private final IncomingReplica incoming;
    private final Epoch epoch;
    private final Replicas oldPlacement;
    private final List<NodeId> oldReplicas;
    private final Runnable onProgress;
    private final Set<NodeId> uncomparedReplicas;
    private final List<NodeId> untriedSources = new ArrayList<>();
    private @Nullable NodeId source;
    private @Nullable Key resumeAfter;
    private boolean isCopied;
    private long copiedKeys;
    private long copiedBytes;
    private long estimatedTotalKeys;
    private long verifiedCommit = Long.MAX_VALUE;
    private int failures;

    /**
     * @param absentMembers the dead and the skipped members, which are not waited for
     * @param onProgress runs when the reported progress changes
     */
    PartitionFetch(
            RepairContext repairContext,
            IncomingReplica incoming,
            List<NodeId> absentMembers,
            Runnable onProgress) {
        this.repairContext = repairContext;
        this.shard = repairContext.shard();
        this.incoming = incoming;
        this.epoch = shard.epoch();
        this.oldPlacement = shard.placement().readReplicas(incoming.partition());
        this.oldReplicas =
                incoming.sources(shard.rings().readRing()).stream()
                        .filter(node -> !absentMembers.contains(node))
                        .toList();
        this.uncomparedReplicas = new TreeSet<>(oldReplicas);
        this.onProgress = onProgress;
        this.isCopied = !incoming.gainsRecords();
    }

    PartitionId partition() {
        return incoming.partition();
    }

    /** The replica from which records were last requested, or null before the first request. */
    @Nullable NodeId source() {
        return source;
    }

    long copiedKeys() {
        return copiedKeys;
    }

    long copiedBytes() {
        return copiedBytes;
    }

    long estimatedTotalKeys() {
        return estimatedTotalKeys;
    }

    /** Counts a failed attempt, and returns the pause before the next. */
    long nextPauseNanos() {
        return RETRY_BACKOFF.jitteredDelayNanos(failures++, shard.environment().random());
    }

    /**
     * Resumes where the last attempt ended.
     *
     * @param listener receives whether the new replica is complete
     */
    void attempt(Consumer<Boolean> listener) {
        if (oldReplicas.isEmpty()) {
            listener.accept(true);
        } else if (isCopied) {
            compare(listener);
        } else {
            untriedSources.clear();
            untriedSources.addAll(sources());
            copy(listener);
        }
    }

    private boolean hasEpochChanged() {
        return !shard.epoch().equals(epoch);
    }

    /**
     * Returns the responsive old replicas, starting with those of this region, and among them with
     * those that hold all the required records.
     */
    private List<NodeId> sources() {
        List<NodeId> order = new ArrayList<>(shard.peers().rank(oldReplicas));
        order.removeIf(node -> !shard.isResponsive(node));
        List<NodeId> completeSources = oldPlacement.nodes(incoming.position() + 1);
        order.sort(
                Comparator.comparing(shard.placement()::isInOtherRegion)
                        .thenComparing(node -> !completeSources.contains(node)));
        return order;
    }

    private void copy(Consumer<Boolean> listener) {
        if (untriedSources.isEmpty() || hasEpochChanged()) {
            listener.accept(false);
            return;
        }
        NodeId from = untriedSources.getFirst();
        source = from;
        onProgress.run();
        CommonRecords records = new CommonRecords(partition(), from, incoming.position() + 1);
        int maxReplicaCount = Math.min(incoming.previousPosition(), StoredRecord.MAX_REPLICA_COUNT);
        new PageFetch(
                        repairContext,
                        records,
                        maxReplicaCount,
                        resumeAfter,
                        page -> onPageCopied(page, listener))
                .start();
    }

    private void onPageCopied(PageFetch page, Consumer<Boolean> listener) {
        if (hasEpochChanged()) {
            listener.accept(false);
            return;
        }
        if (!page.isComplete()) {
            shard.recordEvent(Event.FETCH_TRIED_NEXT);
            untriedSources.removeFirst();
            copy(listener);
            return;
        }
        resumeAfter = page.resumeAfter();
        copiedKeys += page.keyCount();
        copiedBytes += page.valueBytes();
        failures = 0;
        estimatedTotalKeys =
                resumeAfter == null
                        ? copiedKeys
                        : Math.max(copiedKeys, (long) (copiedKeys / fractionBefore(resumeAfter)));
        onProgress.run();
        isCopied = resumeAfter == null;
        page.runWhenBudgetAllows(isCopied ? () -> compare(listener) : () -> copy(listener));
    }

    /**
     * Estimates the fraction of the partition's keys up to this key, since hashes are uniformly
     * distributed.
     */
    private double fractionBefore(Key key) {
        HashRange range = shard.rings().readRing().partitioner().range(partition());
        double width = unsigned(range.last() - range.first()) + 1;
        return Math.max(Double.MIN_NORMAL, (unsigned(key.hash() - range.first()) + 1) / width);
    }

    private static double unsigned(long value) {
        return (value >>> 1) * 2.0 + (value & 1);
    }

    private void compare(Consumer<Boolean> listener) {
        if (hasEpochChanged()) {
            listener.accept(false);
            return;
        }
        NodeId peer =
                uncomparedReplicas.stream().filter(shard::isResponsive).findFirst().orElse(null);
        if (peer == null) {
            if (uncomparedReplicas.isEmpty()) {
                clearDataLossRepairs();
            }
            listener.accept(uncomparedReplicas.isEmpty());
            return;
        }
        CommonRecords common =
                new CommonRecords(
                        partition(),
                        peer,
                        incoming.minSharedReplicaCount(oldPlacement.position(peer)));
        new RepairSession(
                        repairContext,
                        common,
                        RepairSession.Admission.UNLIMITED,
                        result -> {
                            boolean isVerified = result.outcome() == RepairSession.Outcome.VERIFIED;
                            if (isVerified && !hasEpochChanged()) {
                                uncomparedReplicas.remove(peer);
                                verifiedCommit = Math.min(verifiedCommit, result.verifiedCommit());
                                compare(listener);
                            } else {
                                listener.accept(false);
                            }
                        })
                .start();
    }

    /**
     * If this node was not a replica before, the fetch has also restored everything that it could
     * have lost with its disk.
     */
    private void clearDataLossRepairs() {
        if (incoming.previousPosition() < IncomingReplica.MAX_REPLICAS) {
            return;
        }
        for (NodeId peer : shard.trust().uncomparedPeers(partition())) {
            shard.trust().onCompared(partition(), peer, verifiedCommit);
        }
    }
}
