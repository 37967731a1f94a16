package coterie.storage;

/**
 * An update that removes a hint after its target has durably stored it. A hint that has changed
 * since it was sent is kept and sent again. A corrupt hint is removed, and a pending repair ({@link
 * PendingRepair}) is recorded.
 *
 * @param expected the version that was sent
 */
public record RemoveDeliveredHint(ExpectedVersion expected) implements Update {

    @Override
    public Change apply(RecordLookup held, DotSource dots) {
        return switch (held) {
            case RecordLookup.Found found when !expected.is(found.record()) ->
                    Change.Differs.DIFFERS;
            case RecordLookup.Found _, RecordLookup.Missing _, RecordLookup.Damaged _ ->
                    Change.Remove.REMOVE;
        };
    }

    @Override
    public boolean mayUseReserve() {
        return true;
    }
}
