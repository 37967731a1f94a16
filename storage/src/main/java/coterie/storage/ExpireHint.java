package coterie.storage;

/**
 * An update that removes an expired hint, if the hint is unchanged and has not since counted
 * towards a write's W. The second check is needed because a coordinator may send the same record
 * again and count it, which changes nothing else.
 *
 * @param expected the version that was found to be expired
 */
public record ExpireHint(ExpectedVersion expected) implements Update {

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
