package coterie.http.admin;

import coterie.http.document.ChangeDocument;
import coterie.http.document.PlanDocument;
import coterie.http.edge.Json;
import coterie.replication.api.BucketProperties;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PendingRingChange;
import coterie.ring.RebalancePlan;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.Transfer;
import coterie.storage.StorageStatistics;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Computes what a ring change moves. */
final class RingPlan {

    private RingPlan() {}

    /** The name of the step that the membership is at. */
    static String step(Membership membership) {
        PendingRingChange pendingChange = membership.pendingChange();
        return pendingChange == null ? "settled" : Json.enumLabel(pendingChange.step());
    }

    /**
     * What a change that was granted moves.
     *
     * @param before what was agreed on before
     * @param after what is now
     * @param self whose storage the estimate rests on
     * @param storage what it holds
     */
    static PlanDocument of(
            RingChange change,
            ClusterMetadata before,
            ClusterMetadata after,
            NodeId self,
            List<StorageStatistics> storage) {
        Membership membership = after.membership();
        PendingRingChange pendingChange = membership.pendingChange();
        Ring from = pendingChange == null ? before.membership().ring() : membership.ring();
        Ring to = pendingChange == null ? membership.ring() : pendingChange.targetRing();
        int n = Math.min(BucketProperties.DEFAULT.n(), from.nonStandbyCount());
        RebalancePlan rebalancePlan = RebalancePlan.between(from, to, n);
        int transferCount = rebalancePlan.transfers().size();
        return new PlanDocument(
                membership.epoch().value(),
                ChangeDocument.of(change),
                step(membership),
                false,
                new PlanDocument.Cost(
                        n,
                        rebalancePlan.movedPartitions(),
                        rebalancePlan.minMovedPartitions(),
                        transferCount,
                        estimateBytes(transferCount, from, n, self, storage)),
                rebalancePlan.transfers().stream().map(RingPlan::move).toList());
    }

    /** A change that is being undone moves nothing: whoever had the partitions has them still. */
    static PlanDocument ofCancellation(ClusterMetadata before, ClusterMetadata after) {
        PendingRingChange cancelled = before.membership().pendingChange();
        ChangeDocument change = cancelled == null ? null : ChangeDocument.of(cancelled.change());
        Membership membership = after.membership();
        return new PlanDocument(
                membership.epoch().value(), change, step(membership), true, null, List.of());
    }

    private static PlanDocument.Move move(Transfer transfer) {
        return new PlanDocument.Move(
                transfer.partition().value(), transfer.from().value(), transfer.to().value());
    }

    /**
     * As many copies as this node's own are on average; null where it has none to go by. What it
     * holds for others counts little, and is left out.
     */
    private static @Nullable Long estimateBytes(
            int transferCount, Ring ring, int n, NodeId self, List<StorageStatistics> storage) {
        long localPartitions = 0;
        for (PartitionId partition : ring.partitioner().all()) {
            localPartitions += ring.preferenceList(partition, n).isPrimary(self) ? 1 : 0;
        }
        long usedBytes = 0;
        for (StorageStatistics shard : storage) {
            usedBytes += Math.max(0, shard.usedBytes() - shard.hintBytes());
        }
        return localPartitions == 0
                ? null
                : (long) ((double) usedBytes / localPartitions * transferCount);
    }
}
