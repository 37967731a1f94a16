package coterie.storage.update;

import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;

/**
 * An update that purges a tombstone record, or prunes a record's context. It removes a replica's
 * record if the record still has the expected version and contains only tombstones. Alternatively,
 * it removes the given context entries if they are still prunable, that is, no sibling needs them.
 *
 * <p>If the record is later recreated, its writes use a new actor. The caller must prove that
 * nothing can bring the purged data back.
 *
 * @param expected the version that all primaries agreed to purge; ignored when pruning
 * @param prunableEntries the entries to prune from the context, or empty to purge the whole record
 */
public record Purge(ExpectedVersion expected, CausalContext prunableEntries) implements Update {

    /**
     * A context is pruned only if it has more prunable entries than this. Each crash of a replica
     * can leave one, and storing a few is cheaper than pruning them.
     */
    public static final int MAX_RETAINED_PRUNABLE_ENTRIES = 16;

    /** Creates an update that purges a tombstone record. */
    public Purge(ExpectedVersion expected) {
        this(expected, CausalContext.EMPTY);
    }

    /** Whether this update only prunes the context, and keeps the record. */
    public boolean isContextPruning() {
        return !prunableEntries.isEmpty();
    }

    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        return switch (current) {
            case RecordLookup.Missing _ -> Change.Remove.REMOVE;
            case RecordLookup.Corrupt _ -> Change.VersionMismatch.VERSION_MISMATCH;
            case RecordLookup.Found(StoredRecord record) when isContextPruning() ->
                    pruneContext(record);
            case RecordLookup.Found(StoredRecord record) ->
                    canPurge(record)
                            ? Change.Remove.REMOVE
                            : Change.VersionMismatch.VERSION_MISMATCH;
        };
    }

    private boolean canPurge(StoredRecord record) {
        return record.verified() && hasOnlyTombstones(record) && expected.matches(record);
    }

    private Change pruneContext(StoredRecord record) {
        Siblings pruned = record.siblings().withPrunedContext(prunableEntries);
        if (!record.verified()) {
            return Change.VersionMismatch.VERSION_MISMATCH;
        }
        return pruned.equals(record.siblings())
                ? new Change.Unchanged(record)
                : new Change.Store(
                        new StoredRecord(pruned, record.replicaCount(), record.actor(), true),
                        pruned.context());
    }

    /**
     * Whether the record was written, and has no live value. Cancellations can leave it without any
     * sibling.
     */
    public static boolean hasOnlyTombstones(StoredRecord record) {
        Siblings siblings = record.siblings();
        return siblings.isAbsent() && !siblings.hasNoWrite();
    }

    /**
     * Whether the record should eventually be purged, or have its context pruned.
     *
     * @param maxPrunableEntries the number of prunable entries above which a context is pruned
     */
    public static boolean isCandidate(StoredRecord record, int maxPrunableEntries) {
        Siblings siblings = record.siblings();
        return hasOnlyTombstones(record)
                || (!siblings.isLost()
                        && siblings.context().size() > maxPrunableEntries
                        && siblings.prunableEntries().size() > maxPrunableEntries);
    }

    @Override
    public boolean canUseReservedSpace() {
        return true;
    }
}
