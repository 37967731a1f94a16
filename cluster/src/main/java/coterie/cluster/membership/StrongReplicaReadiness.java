package coterie.cluster.membership;

import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.ClusterMetadata;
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
 * each new replica set must have fetched every value that the old set committed. Otherwise a
 * majority of the new set could miss the newest value.
 */
final class StrongReplicaReadiness {

    private StrongReplicaReadiness() {}

    /**
     * @param transfers each member's last reported progress
     */
    static boolean isReady(ClusterMetadata metadata, Map<NodeId, TransferStatus> transfers) {
        PendingRingChange change = metadata.membership().pendingChange();
        if (change == null || change.isCancelled() || !metadata.strong().isInUse()) {
            return true;
        }
        int replicaCount = metadata.strong().replicaCount();
        Ring currentRing = metadata.membership().ring();
        Predicate<NodeId> hasRegisteredDisk =
                member -> metadata.strong().disks().containsKey(member);
        // A skipped member is a primary only of partitions that keep their primaries.
        Predicate<NodeId> hasFetched =
                hasRegisteredDisk
                        .and(member -> isDone(transfers.get(member), metadata.membership().epoch()))
                        .or(member ->
                                metadata.membership().missedChanges().skipped().contains(member));
        return currentRing.partitioner().all().stream()
                .allMatch(partition ->
                        !isMajority(
                                        currentRing.preferenceList(partition, replicaCount),
                                        hasRegisteredDisk)
                                || isMajority(
                                        change.targetRing().preferenceList(partition, replicaCount),
                                        hasFetched));
    }

    /**
     * Whether most primaries meet the condition. If most current primaries have no registered disk,
     * no value was ever committed, so there is nothing to fetch.
     */
    private static boolean isMajority(PreferenceList list, Predicate<NodeId> condition) {
        return list.primaries().stream().filter(condition).count() > list.n() / 2;
    }

    private static boolean isDone(@Nullable TransferStatus status, Epoch epoch) {
        return status != null && status.epoch().equals(epoch) && status.fetchesLeft() == 0;
    }
}
