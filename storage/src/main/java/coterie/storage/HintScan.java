package coterie.storage;

import coterie.ring.Key;
import coterie.ring.NodeId;

/**
 * One bounded step through the hints of a target, oldest first. It shows what is durable alone, and
 * skips hints that are damaged (the engine puts an {@link Owed} in the place of each).
 *
 * @param target whose hints
 * @param afterOrder the order number at which the last step ended, or 0 to begin
 * @param maxHints the most hints of one step, at least 1
 * @param maxBytes after which the step ends
 */
public record HintScan(NodeId target, long afterOrder, int maxHints, long maxBytes)
        implements TableScan<Page<HintScan.Entry, Long>> {

    /** One hint of the target. */
    public record Entry(Key key, Hint hint) {}
}
