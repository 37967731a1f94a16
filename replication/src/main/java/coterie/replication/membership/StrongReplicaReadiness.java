package coterie.replication.membership;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.transport.message.TransferStatus;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether the replicas of strong keys are ready for a ring change to advance. A majority of
 * each new replica set must have learned everything that the old set chose. Otherwise a majority of
 * the new set could miss the newest value.
 */
final class StrongReplicaReadiness {

    private StrongReplicaReadiness() {}

    /**
     * @param transfers how far the members are, as each has told last
     */
    static boolean areLearned(ClusterMetadata agreed, Map<NodeId, TransferStatus> transfers) {
        PendingRingChange change = agreed.membership().undertaking();
        if (change == null || change.isCancelled() || !agreed.strong().areInUse()) {
            return true;
        }
        int copies = agreed.strong().copies();
        Ring present = agreed.membership().ring();
        Predicate<NodeId> takesPart = member -> agreed.strong().disks().containsKey(member);
        Predicate<NodeId> hasLearned =
                takesPart.and(member -> isDone(transfers.get(member), agreed.membership().epoch()));
        return present.partitioner().all().stream()
                .allMatch(partition ->
                        !isMajority(present.preferenceList(partition, copies), takesPart)
                                || isMajority(
                                        change.next().preferenceList(partition, copies),
                                        hasLearned));
    }

    /** Where it is none that takes part by the present ring, nothing was ever chosen. */
    private static boolean isMajority(PreferenceList list, Predicate<NodeId> which) {
        return list.primaries().stream().filter(which).count() > list.n() / 2;
    }

    private static boolean isDone(@Nullable TransferStatus told, Epoch epoch) {
        return told != null && told.epoch().equals(epoch) && told.fetchesLeft() == 0;
    }
}
