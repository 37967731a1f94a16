package coterie.simulator.cluster;

import coterie.simulator.cluster.Scenario.NetworkFaults;
import java.util.SplittableRandom;

/** The durations of messages, syncs and reads in the absence of failures. */
public enum LatencyModel {
    /** Random latencies, derived from the seed. */
    VARIED {
        @Override
        long messageNanos(SplittableRandom random, NetworkFaults networkFaults) {
            long maxNanos =
                    random.nextDouble() < networkFaults.stragglerRate()
                            ? MAX_STRAGGLER_DELAY_NANOS
                            : 2 * networkFaults.delayNanos();
            return random.nextLong(1_000, Math.max(2_000, maxNanos));
        }

        @Override
        long syncNanos(SplittableRandom random) {
            return random.nextLong(SHORTEST_SYNC_NANOS, LONGEST_SYNC_NANOS);
        }

        @Override
        long readNanos(SplittableRandom random) {
            return random.nextBoolean() ? SYNCHRONOUS : random.nextLong(LONGEST_READ_NANOS);
        }
    },

    /** Constant latencies, so that a transcript changes only when the protocol does. */
    STEADY {
        @Override
        long messageNanos(SplittableRandom random, NetworkFaults networkFaults) {
            return STEADY_MESSAGE_NANOS;
        }

        @Override
        long syncNanos(SplittableRandom random) {
            return STEADY_SYNC_NANOS;
        }

        @Override
        long readNanos(SplittableRandom random) {
            return SYNCHRONOUS;
        }
    };

    static final long STEADY_MESSAGE_NANOS = Scenario.MILLIS;
    static final long STEADY_SYNC_NANOS = 5 * Scenario.MILLIS;

    private static final long SYNCHRONOUS = -1;
    static final long MAX_STRAGGLER_DELAY_NANOS = 3_000 * Scenario.MILLIS;
    private static final long SHORTEST_SYNC_NANOS = Scenario.MILLIS / 10;
    private static final long LONGEST_SYNC_NANOS = 5 * Scenario.MILLIS;
    private static final long LONGEST_READ_NANOS = 5 * Scenario.MILLIS;

    /** The one-way delay of a message between two nodes. */
    abstract long messageNanos(SplittableRandom random, NetworkFaults networkFaults);

    /** The duration of a sync on a healthy disk. */
    abstract long syncNanos(SplittableRandom random);

    /** The duration of a storage read, or a negative number if it completes synchronously. */
    abstract long readNanos(SplittableRandom random);
}
