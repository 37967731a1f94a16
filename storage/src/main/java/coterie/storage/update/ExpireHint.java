package coterie.storage.update;

import coterie.storage.row.RecordLookup;

/**
 * An update that removes an expired hint if its version is unchanged. The engine also keeps the
 * hint if it has counted towards a write quorum in the meantime. That needs a separate check,
 * because a coordinator can resend the same record and count it without changing the version.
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
