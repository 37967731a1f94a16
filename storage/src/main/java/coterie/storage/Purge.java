package coterie.storage;

import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;

/**
 * An update that purges a tombstone record, or prunes a record's context. It removes a replica's
 * record if the record still has the expected version and contains only tombstones. Alternatively,
 * it removes the given context entries that are still idle ({@link Siblings#idle}).
 *
 * <p>A record that is later recreated has no birth yet, so its next dot starts a new actor. The
 * caller must prove that nothing can bring the purged data back.
 *
 * @param expected the version that all primaries agreed to purge; any version when pruning
 * @param idle the entries to prune from the context, or empty to purge the whole record
 */
public record Purge(ExpectedVersion expected, CausalContext idle) implements Update {

    /**
     * The most idle entries that contexts keep permanently. Each crash of a replica may leave one,
     * and a few cost less than the work to forget them.
     */
    public static final int KEPT_IDLE = 16;

    /** One that removes a record of tombstones. */
    public Purge(ExpectedVersion expected) {
        this(expected, CausalContext.EMPTY);
    }

    /** Whether it shortens a context, and the record stays. */
    public boolean isOfContext() {
        return !idle.isEmpty();
    }

    @Override
    public Change apply(RecordLookup held, DotSource dots) {
        return switch (held) {
            case RecordLookup.Missing _ -> Change.Remove.REMOVE;
            case RecordLookup.Damaged _ -> Change.Differs.DIFFERS;
            case RecordLookup.Found(StoredRecord record) when isOfContext() -> shorten(record);
            case RecordLookup.Found(StoredRecord record) ->
                    mayGo(record) ? Change.Remove.REMOVE : Change.Differs.DIFFERS;
        };
    }

    private boolean mayGo(StoredRecord record) {
        return record.verified() && holdsTombstonesAlone(record) && expected.is(record);
    }

    private Change shorten(StoredRecord record) {
        Siblings shorter = record.siblings().forget(idle);
        if (!record.verified()) {
            return Change.Differs.DIFFERS;
        }
        return shorter.equals(record.siblings())
                ? new Change.Keep(record)
                : new Change.Store(
                        new StoredRecord(shorter, record.copies(), record.actor(), true),
                        shorter.context());
    }

    /** Whether a record is one of nothing but tombstones, of one at least. */
    public static boolean holdsTombstonesAlone(StoredRecord record) {
        Siblings siblings = record.siblings();
        return siblings.isAbsent() && !siblings.values().isEmpty();
    }

    /**
     * Whether something of the record is to be forgotten one day.
     *
     * @param keptIdle the most idle entries that its context keeps permanently
     */
    public static boolean awaits(StoredRecord record, int keptIdle) {
        Siblings siblings = record.siblings();
        return holdsTombstonesAlone(record)
                || (siblings.context().size() > keptIdle && siblings.idle().size() > keptIdle);
    }

    @Override
    public boolean mayUseReserve() {
        return true;
    }
}
