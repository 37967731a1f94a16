package coterie.storage;

import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;

/**
 * An update that purges a tombstone record, or prunes a record's context. It removes a replica's
 * record if the record still has the expected version and contains only tombstones. Alternatively,
 * it removes the given context entries that are still idle ({@link Siblings#prunableEntries}).
 *
 * <p>A record that is later recreated has no birth yet, so its next dot starts a new actor. The
 * caller must prove that nothing can bring the purged data back.
 *
 * @param expected the version that all primaries agreed to purge; any version when pruning
 * @param prunableEntries the entries to prune from the context, or empty to purge the whole record
 */
public record Purge(ExpectedVersion expected, CausalContext prunableEntries) implements Update {

    /**
     * The most idle entries that contexts keep permanently. Each crash of a replica may leave one,
     * and a few cost less than the work to forget them.
     */
    public static final int MAX_RETAINED_PRUNABLE_ENTRIES = 16;

    /** One that removes a record of tombstones. */
    public Purge(ExpectedVersion expected) {
        this(expected, CausalContext.EMPTY);
    }

    /** Whether it shortens a context, and the record stays. */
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

    /** Whether a record is one of nothing but tombstones, of one at least. */
    public static boolean hasOnlyTombstones(StoredRecord record) {
        Siblings siblings = record.siblings();
        return siblings.isAbsent() && !siblings.values().isEmpty();
    }

    /**
     * Whether something of the record is to be forgotten one day.
     *
     * @param maxPrunableEntries the most idle entries that its context keeps permanently
     */
    public static boolean isCandidate(StoredRecord record, int maxPrunableEntries) {
        Siblings siblings = record.siblings();
        return hasOnlyTombstones(record)
                || (siblings.context().size() > maxPrunableEntries
                        && siblings.prunableEntries().size() > maxPrunableEntries);
    }

    @Override
    public boolean canUseReservedSpace() {
        return true;
    }
}
