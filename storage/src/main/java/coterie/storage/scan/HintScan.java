package coterie.storage.scan;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.row.Hint;

/**
 * A request for one page of a target's durable hints, oldest first. The scan skips corrupt hints,
 * and the engine replaces each of them with a pending repair ({@code PendingRepair}).
 *
 * @param target the node for which the hints are stored
 * @param afterOrder the order number at which the previous page ended, or 0 for the first page
 * @param maxHints the maximum number of hints, at least 1
 * @param maxBytes the size at which the page ends
 */
public record HintScan(NodeId target, long afterOrder, int maxHints, long maxBytes)
        implements TableScan<Page<HintScan.Entry, Long>> {

    /** One hint of the target. */
    public record Entry(Key key, Hint hint) {}
}
