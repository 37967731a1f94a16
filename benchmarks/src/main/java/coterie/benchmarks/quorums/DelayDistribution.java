package coterie.benchmarks.quorums;

import java.util.random.RandomGenerator;

/** A distribution of the delays that are added to messages before they are sent. */
interface DelayDistribution {

    /** Not at all. */
    DelayDistribution NONE =
            new DelayDistribution() {
                @Override
                public long nextNanos(RandomGenerator random) {
                    return 0;
                }

                @Override
                public String toString() {
                    return "none";
                }
            };

    /** Draws one, in nanoseconds, 0 or more. */
    long nextNanos(RandomGenerator random);
}
