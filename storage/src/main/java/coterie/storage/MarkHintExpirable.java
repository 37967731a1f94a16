package coterie.storage;

/**
 * An update that marks a hint as no longer counting towards any W, because a primary has durably
 * stored its record. The hint may then expire. The update has no effect if the hint has changed.
 *
 * @param expected the version that the primary has stored
 */
public record MarkHintExpirable(ExpectedVersion expected) implements Update {

    @Override
    public Change apply(RecordLookup held, DotSource dots) {
        return held instanceof RecordLookup.Found found && expected.is(found.record())
                ? new Change.Keep(found.record())
                : Change.Differs.DIFFERS;
    }

    @Override
    public boolean countedAfter(boolean before) {
        return false;
    }

    @Override
    public boolean mayUseReserve() {
        return true;
    }
}
