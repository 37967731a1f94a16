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
