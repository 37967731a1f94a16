package coterie.storage.update;

import coterie.storage.row.RecordLookup;

/**
 * An update that allows a hint to expire, because a primary has durably stored its record and no
 * write quorum depends on the hint any more. The update has no effect if the hint has changed.
 *
 * @param expected the version that the primary has stored
 */
public record MarkHintExpirable(ExpectedVersion expected) implements Update {

    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        return current instanceof RecordLookup.Found found && expected.matches(found.record())
                ? new Change.Unchanged(found.record())
                : Change.VersionMismatch.VERSION_MISMATCH;
    }

    @Override
    public boolean countsTowardsQuorum(boolean wasCounted) {
        return false;
    }

    @Override
    public boolean canUseReservedSpace() {
        return true;
    }
}
