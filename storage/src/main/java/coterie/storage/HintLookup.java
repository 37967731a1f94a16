package coterie.storage;

/** The result of reading the hint for a target node and key: found, missing or corrupt. */
public sealed interface HintLookup {

    /** The same as an update sees it. */
    RecordLookup held();

    /** Whether it may have counted towards a write's W. */
    boolean counted();

    /** A hint that passed its checksums. */
    record Found(Hint hint) implements HintLookup {
        @Override
        public RecordLookup held() {
            return new RecordLookup.Found(hint.record());
        }

        @Override
        public boolean counted() {
            return hint.counted();
        }
    }

    /** No hint. */
    enum Missing implements HintLookup {
        MISSING;

        @Override
        public RecordLookup held() {
            return RecordLookup.Missing.MISSING;
        }

        @Override
        public boolean counted() {
            return false;
        }
    }

    /** A hint that failed a checksum, so its contents are unknown. */
    enum Damaged implements HintLookup {
        DAMAGED;

        @Override
        public RecordLookup held() {
            return RecordLookup.Damaged.DAMAGED;
        }

        @Override
        public boolean counted() {
            return false;
        }
    }
}
