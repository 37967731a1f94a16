package coterie.storage.update;

import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;

/**
 * An update that stores a hint for another node, merging it with any existing hint for the key.
 *
 * <p>If the target's size limit is exceeded, a hint that counts towards W is rejected with {@link
 * UpdateOutcome.Cause#FULL}. Any other hint is dropped with {@link Change.HintDropped}, and the
 * same transaction records a pending repair ({@code PendingRepair}).
 *
 * @param record the record to store
 * @param isQuorumHint whether the acknowledgement counts towards a write's W
 */
public record StoreHint(ReplicatedRecord record, boolean isQuorumHint) implements Update {

    private static final long MAX_MAP_HEAP_BYTES = 16 << 10;

    /**
     * Whether a pending repair replaces this hint. A large map would otherwise be rewritten with
     * each update, although the coordinator's own record has all of it.
     */
    public boolean isLeftToRepair() {
        return !isQuorumHint
                && record.siblings().isLargeMap()
                && record.siblings().heapBytes() > MAX_MAP_HEAP_BYTES;
    }

    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        return new Merge(record, false).apply(current, dotSource);
    }

    /**
     * A hint that counted towards a quorum still counts after a merge, because it still contains
     * the earlier write.
     */
    @Override
    public boolean countsTowardsQuorum(boolean wasCounted) {
        return wasCounted || isQuorumHint;
    }

    @Override
    public long sizeBytes() {
        return record.siblings().heapBytes();
    }

    @Override
    public boolean canUseReservedSpace() {
        return record.hasOnlyDeletes();
    }
}
