package coterie.storage;

import coterie.ring.NodeId;

/**
 * The number, size and age of the hints that a shard stores for one node.
 *
 * @param target the node
 * @param hints the number of hints, at least 1
 * @param bytes the sum of their {@code Hint.accountedBytes}
 * @param oldestCreatedAtMillis this node's wall clock when the oldest hint was first written
 */
public record HintBacklog(NodeId target, long hints, long bytes, long oldestCreatedAtMillis) {

    /** Adds another shard's hints for the same node. */
    public HintBacklog plus(HintBacklog other) {
        return new HintBacklog(
                target,
                hints + other.hints,
                bytes + other.bytes,
                Math.min(oldestCreatedAtMillis, other.oldestCreatedAtMillis));
    }
}
