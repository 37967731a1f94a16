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
        PendingRingChange inProgress = membership.undertaking();
        return inProgress == null ? "settled" : Json.label(inProgress.step());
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
        PendingRingChange inProgress = membership.undertaking();
        Ring from = inProgress == null ? before.membership().ring() : membership.ring();
        Ring to = inProgress == null ? membership.ring() : inProgress.next();
        int n = Math.min(BucketProperties.DEFAULT.n(), from.claimingMembers());
        RebalancePlan movement = RebalancePlan.between(from, to, n);
        int copies = movement.copies().size();
        return new PlanDocument(
                membership.epoch().value(),
                ChangeDocument.of(change),
                step(membership),
                false,
                new PlanDocument.Cost(
                        n,
                        movement.partitions(),
                        movement.fewestPartitions(),
                        copies,
                        bytes(copies, from, n, self, storage)),
                movement.copies().stream().map(RingPlan::move).toList());
    }

    /** A change that is being undone moves nothing: whoever had the partitions has them still. */
    static PlanDocument ofCancelling(ClusterMetadata before, ClusterMetadata after) {
        PendingRingChange undone = before.membership().undertaking();
        ChangeDocument change = undone == null ? null : ChangeDocument.of(undone.change());
        Membership now = after.membership();
        return new PlanDocument(now.epoch().value(), change, step(now), true, null, List.of());
    }

    private static PlanDocument.Move move(Transfer copy) {
        return new PlanDocument.Move(
                copy.partition().value(), copy.from().value(), copy.to().value());
    }

    /**
     * As many copies as this node's own are on average; null where it has none to go by. What it
     * holds for others counts little, and is left out.
     */
    private static @Nullable Long bytes(
            int copies, Ring ring, int n, NodeId self, List<StorageStatistics> storage) {
        long held = 0;
        for (PartitionId partition : ring.partitioner().all()) {
            held += ring.preferenceList(partition, n).isPrimary(self) ? 1 : 0;
        }
        long used = 0;
        for (StorageStatistics shard : storage) {
            used += Math.max(0, shard.usedBytes() - shard.hintBytes());
        }
        return held == 0 ? null : (long) ((double) used / held * copies);
    }
}
