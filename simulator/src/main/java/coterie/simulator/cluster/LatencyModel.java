package coterie.simulator.cluster;

import coterie.simulator.cluster.Scenario.NetworkFaults;
import java.util.SplittableRandom;

/** The durations of messages, syncs and reads in the absence of failures. */
public enum LatencyModel {
    /** Now so, now so, as the seed has it. */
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

    /**
     * Always the same, whatever else is drawn: a transcript then changes only where the protocol
     * does.
     */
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
    private static final long MAX_STRAGGLER_DELAY_NANOS = 3_000 * Scenario.MILLIS;
    private static final long SHORTEST_SYNC_NANOS = Scenario.MILLIS / 10;
    private static final long LONGEST_SYNC_NANOS = 5 * Scenario.MILLIS;
    private static final long LONGEST_READ_NANOS = 5 * Scenario.MILLIS;

    /** From one node to another. */
    abstract long messageNanos(SplittableRandom random, NetworkFaults networkFaults);

    /** Of a disk that is not slow. */
    abstract long syncNanos(SplittableRandom random);

    /** Until a read's answer comes; negative where it comes before the call returns. */
    abstract long readNanos(SplittableRandom random);
}
