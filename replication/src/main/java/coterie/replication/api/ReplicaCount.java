package coterie.replication.api;

/** A requested R or W, before it is resolved against N. */
public sealed interface ReplicaCount {

    /** As many as N makes of it. */
    int of(int n);

    /** A fixed number. More than N is an error. */
    record Exactly(int value) implements ReplicaCount {
        @Override
        public int of(int n) {
            return value;
        }
    }

    /** A symbolic count, which is valid for any N. */
    enum Word implements ReplicaCount {
        ONE {
            @Override
            public int of(int n) {
                return 1;
            }
        },
        QUORUM {
            @Override
            public int of(int n) {
                return n / 2 + 1;
            }
        },
        ALL {
            @Override
            public int of(int n) {
                return n;
            }
        }
    }
}
