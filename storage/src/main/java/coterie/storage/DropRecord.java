package coterie.storage;

/**
 * An update that removes a record for which this node is no longer a replica, if the record still
 * has the expected version. The caller must prove that the new replicas have stored it. A record
 * that is later recreated has no birth yet, so its next dot starts a new actor.
 *
 * <p>A corrupt record is kept, because its version is unknown. So is an unverified record that
 * replaced a corrupt one, because it is the only evidence that this replica has lost data.
 *
 * @param expected the version that all replicas of the key have stored
 */
public record DropRecord(ExpectedVersion expected) implements Update {

    @Override
    public Change apply(RecordLookup held, DotSource dots) {
        return switch (held) {
            case RecordLookup.Missing _ -> Change.Remove.REMOVE;
            case RecordLookup.Found(StoredRecord record)
                    when record.verified() && expected.is(record) ->
                    Change.Remove.REMOVE;
            case RecordLookup.Found _, RecordLookup.Damaged _ -> Change.Differs.DIFFERS;
        };
    }

    @Override
    public boolean mayUseReserve() {
        return true;
    }
}
