package coterie.storage.update;

import coterie.storage.row.RecordLookup;

/**
 * An update that removes a hint after its target has durably stored it. A hint that has changed
 * since it was sent is kept and sent again. A corrupt hint is removed, and a pending repair ({@code
 * PendingRepair}) is recorded.
 *
 * @param expected the version that was sent
 */
public record RemoveDeliveredHint(ExpectedVersion expected) implements Update {

    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        return switch (current) {
            case RecordLookup.Found found when !expected.matches(found.record()) ->
                    Change.VersionMismatch.VERSION_MISMATCH;
            case RecordLookup.Found _, RecordLookup.Missing _, RecordLookup.Corrupt _ ->
                    Change.Remove.REMOVE;
        };
    }

    @Override
    public boolean canUseReservedSpace() {
        return true;
    }
}
