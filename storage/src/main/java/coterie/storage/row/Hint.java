package coterie.storage.row;

import coterie.ring.Key;

/**
 * A record stored for an unreachable node, for hinted handoff.
 *
 * @param record the record, with the actor under which this node issues dots on the hint
 * @param countsTowardsQuorum whether the hint may have counted towards a write's W; if so, it must
 *     not expire before a primary has stored it
 * @param createdAtMillis this node's wall clock when the hint was first written; later writes do
 *     not change it
 * @param order the number that sorts a target's hints by their first write, at least 1
 */
public record Hint(
        StoredRecord record, boolean countsTowardsQuorum, long createdAtMillis, long order) {

    /** The estimated size of a hint's headers and its row in the order index. */
    private static final int OVERHEAD_BYTES = 128;

    /** The estimated size of a sibling's dot, timestamp and share of the context. */
    private static final int SIBLING_BYTES = 64;

    public Hint {
        if (order < 1) {
            throw new IllegalArgumentException("order must be at least 1, but is " + order);
        }
    }

    /**
     * Returns the size that counts against the target node's hint limit. It approximates the size
     * on disk, and depends only on the key and the record.
     */
    public static long accountedBytes(Key key, StoredRecord record) {
        return OVERHEAD_BYTES
                + 2L * (key.bucket().length() + key.bytes().length)
                + record.siblings().sizeBytes()
                + (long) SIBLING_BYTES * record.siblings().values().size();
    }
}
