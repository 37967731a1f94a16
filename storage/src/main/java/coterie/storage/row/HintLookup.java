package coterie.storage.row;

/** The result of reading the hint for a target node and key: found, missing or corrupt. */
public sealed interface HintLookup {

    /** Returns the hint's record in the form that an {@code Update} takes. */
    RecordLookup toRecordLookup();

    /** Whether the hint may have counted towards a write's W. */
    boolean countsTowardsQuorum();

    /** A hint that passed its checksums. */
    record Found(Hint hint) implements HintLookup {
        @Override
        public RecordLookup toRecordLookup() {
            return new RecordLookup.Found(hint.record());
        }

        @Override
        public boolean countsTowardsQuorum() {
            return hint.countsTowardsQuorum();
        }
    }

    /** No hint. */
    enum Missing implements HintLookup {
        MISSING;

        @Override
        public RecordLookup toRecordLookup() {
            return RecordLookup.Missing.MISSING;
        }

        @Override
        public boolean countsTowardsQuorum() {
            return false;
        }
    }

    /** A hint that failed a checksum, so its contents are unknown. */
    enum Corrupt implements HintLookup {
        CORRUPT;

        @Override
        public RecordLookup toRecordLookup() {
            return RecordLookup.Corrupt.CORRUPT;
        }

        @Override
        public boolean countsTowardsQuorum() {
            return false;
        }
    }
}
