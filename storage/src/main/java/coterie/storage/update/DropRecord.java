package coterie.storage.update;

import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;

/**
 * An update that removes a record for which this node is no longer a replica, if the record still
 * has the expected version. The caller must prove that the new replicas have stored it. If the
 * record is later recreated, its writes use a new actor.
 *
 * <p>A corrupt record is kept, because its version is unknown. So is an unverified record that
 * replaced a corrupt one, because it is the only evidence that this replica has lost data.
 *
 * @param expected the version that all replicas of the key have stored
 */
public record DropRecord(ExpectedVersion expected) implements Update {

    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        return switch (current) {
            case RecordLookup.Missing _ -> Change.Remove.REMOVE;
            case RecordLookup.Found(StoredRecord record)
                    when record.verified() && expected.matches(record) ->
                    Change.Remove.REMOVE;
            case RecordLookup.Found _, RecordLookup.Corrupt _ ->
                    Change.VersionMismatch.VERSION_MISMATCH;
        };
    }

    @Override
    public boolean canUseReservedSpace() {
        return true;
    }
}
