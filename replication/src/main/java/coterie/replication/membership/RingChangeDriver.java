package coterie.replication.membership;

import coterie.replication.membership.metadata.Command;
import coterie.replication.transport.message.TransferStatus;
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

    private final PendingReplicaCounts toMake;

    RingChangeDriver(PendingReplicaCounts toMake) {
        this.toMake = toMake;
    }

    /**
     * What is to be proposed now, or null.
     *
     * @param hasPassed whether everybody has come to the membership's epoch, or can do no harm
     * @param transfers how far the members are, as each has told last
     */
    @Nullable Command next(
            Membership membership, boolean hasPassed, SortedMap<NodeId, TransferStatus> transfers) {
        PendingRingChange change = membership.undertaking();
        if (change == null) {
            return dropped(membership, transfers);
        }
        boolean isDue =
                hasPassed
                        && (change.isCancelled()
                                || switch (change.step()) {
                                    case BEGIN -> hasFetched(membership, transfers);
                                    case SWITCH -> hasHandedOver(membership, change, transfers);
                                });
        return isDue ? new Command.Advance(membership.epoch()) : null;
    }

    private boolean hasFetched(Membership membership, SortedMap<NodeId, TransferStatus> transfers) {
        for (NodeId member : toMake.at(membership).keySet()) {
            TransferStatus told = transfers.get(member);
            if (told == null
                    || !told.epoch().equals(membership.epoch())
                    || told.fetchesLeft() > 0) {
                return false;
            }
        }
        return true;
    }

    private static boolean hasHandedOver(
            Membership membership,
            PendingRingChange change,
            SortedMap<NodeId, TransferStatus> transfers) {
        return change.change().givesUpDeparting()
                || change.change().departing().stream()
                        .map(member -> transfers.get(member))
                        .allMatch(told ->
                                told != null
                                        && told.epoch().equals(membership.epoch())
                                        && told.handoversLeft() == 0);
    }

    private static @Nullable Command dropped(
            Membership membership, SortedMap<NodeId, TransferStatus> transfers) {
        for (Map.Entry<NodeId, Epoch> entry : membership.dropping().entrySet()) {
            TransferStatus told = transfers.get(entry.getKey());
            if (told != null
                    && told.epoch().compareTo(entry.getValue()) >= 0
                    && told.dropsLeft() == 0) {
                return new Command.Dropped(entry.getKey(), entry.getValue());
            }
        }
        return null;
    }
}
