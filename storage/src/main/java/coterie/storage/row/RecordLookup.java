package coterie.storage.row;

import coterie.storage.version.Siblings;

/** The result of reading a key's record on a replica: found, missing or corrupt. */
public sealed interface RecordLookup {

    /** Returns the siblings, or {@link Siblings#NONE} if the record is missing or corrupt. */
    Siblings siblings();

    /**
     * Whether the result reflects every write that this replica stored for the key. A strict read
     * counts only verified replies.
     */
    boolean verified();

    /**
     * Whether the key had a record that corruption has destroyed on this replica. Before cluster
     * version 0.8, that is stored as an empty unverified record.
     */
    default boolean isLost() {
        return siblings().isLost() || (!verified() && siblings().context().isEmpty());
    }

    /**
     * Whether this replica may have lost writes of the key through corruption, and must fetch it
     * from the other replicas.
     */
    default boolean needsRecovery() {
        return !verified() || siblings().isLost();
    }

    /** A record that passed its checksum. */
    record Found(StoredRecord record) implements RecordLookup {
        @Override
        public Siblings siblings() {
            return record.siblings();
        }

        @Override
        public boolean verified() {
            return record.verified();
        }
    }

    /** No record: the key was never written here. */
    enum Missing implements RecordLookup {
        MISSING;

        @Override
        public Siblings siblings() {
            return Siblings.NONE;
        }

        @Override
        public boolean verified() {
            return true;
        }
    }

    /** A record that failed its checksum. It counts as missing, but not as "never written". */
    enum Corrupt implements RecordLookup {
        CORRUPT;

        @Override
        public Siblings siblings() {
            return Siblings.NONE;
        }

        @Override
        public boolean verified() {
            return false;
        }
    }
}
