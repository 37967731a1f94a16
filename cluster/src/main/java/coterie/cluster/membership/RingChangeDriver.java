package coterie.cluster.membership;

import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.Command;
import coterie.ring.Epoch;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the leader proposes to advance a ring change.
 *
 * <p>A step may be taken when every member has reached the current epoch or its lease has expired.
 * Reads switch to the new ring only after each new replica has been compared with all old replicas
 * of its partition. A live member leaves only when the new owners are known to hold its data. These
 * conditions stay true once they hold, so a proposal by a deposed leader is harmless.
 */
final class RingChangeDriver {

    private final PendingReplicaCounts pendingReplicas;

    RingChangeDriver(PendingReplicaCounts pendingReplicas) {
        this.pendingReplicas = pendingReplicas;
    }

    /**
     * The command to propose now, or null.
     *
     * @param isEpochAdopted whether every member has reached the current epoch, or holds no lease
     * @param transfers each member's last reported progress
     */
    @Nullable Command nextCommand(
            Membership membership,
            boolean isEpochAdopted,
            SortedMap<NodeId, TransferStatus> transfers) {
        PendingRingChange change = membership.pendingChange();
        if (change == null) {
            return completedDropCommand(membership, transfers);
        }
        boolean isDue =
                isEpochAdopted
                        && (change.isCancelled()
                                || switch (change.step()) {
                                    case BEGIN -> hasFetched(membership, transfers);
                                    case SWITCH -> hasHandedOver(membership, change, transfers);
                                });
        return isDue ? new Command.Advance(membership.epoch()) : null;
    }

    private boolean hasFetched(Membership membership, SortedMap<NodeId, TransferStatus> transfers) {
        for (NodeId member : pendingReplicas.countsFor(membership).keySet()) {
            TransferStatus status = transfers.get(member);
            boolean isDone =
                    status != null
                            && status.epoch().equals(membership.epoch())
                            && status.fetchesLeft() == 0;
            if (!isDone && !membership.missedChanges().skipped().contains(member)) {
                return false;
            }
        }
        return true;
    }

    private static boolean hasHandedOver(
            Membership membership,
            PendingRingChange change,
            SortedMap<NodeId, TransferStatus> transfers) {
        return change.change().treatsDepartingAsDead()
                || change.change().departingMembers().stream()
                        .map(member -> transfers.get(member))
                        .allMatch(status ->
                                status != null
                                        && status.epoch().equals(membership.epoch())
                                        && status.handoversLeft() == 0);
    }

    private static @Nullable Command completedDropCommand(
            Membership membership, SortedMap<NodeId, TransferStatus> transfers) {
        for (Map.Entry<NodeId, Epoch> entry : membership.pendingDrops().entrySet()) {
            TransferStatus status = transfers.get(entry.getKey());
            if (status != null
                    && status.epoch().compareTo(entry.getValue()) >= 0
                    && status.dropsLeft() == 0) {
                return new Command.Dropped(entry.getKey(), entry.getValue());
            }
        }
        return null;
    }
}
