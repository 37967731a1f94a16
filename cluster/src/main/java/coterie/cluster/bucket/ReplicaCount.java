package coterie.cluster.bucket;

/** A requested R or W, before it is resolved against N. */
public sealed interface ReplicaCount {

    /** The number of required responses for a key with {@code n} replicas. */
    int resolve(int n);

    /** Returns {@code ALL} instead of a number above n. */
    default ReplicaCount cappedAt(int n) {
        return resolve(n) > n ? Symbolic.ALL : this;
    }

    /** The fewest of n replicas that include one of any this many. */
    default int overlap(int n) {
        return n - Math.min(resolve(n), n) + 1;
    }

    /** Whether this is 1 for every N. */
    default boolean isOne() {
        return resolve(2) == 1;
    }

    /** A fixed number. More than N is an error. */
    record Exactly(int value) implements ReplicaCount {
        @Override
        public int resolve(int n) {
            return value;
        }
    }

    /** A symbolic count, which is valid for any N. */
    enum Symbolic implements ReplicaCount {
        ONE {
            @Override
            public int resolve(int n) {
                return 1;
            }
        },
        QUORUM {
            @Override
            public int resolve(int n) {
                return n / 2 + 1;
            }
        },
        ALL {
            @Override
            public int resolve(int n) {
                return n;
            }
        }
    }
}
