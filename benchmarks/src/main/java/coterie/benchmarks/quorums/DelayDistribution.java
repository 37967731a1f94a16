package coterie.benchmarks.quorums;

import java.util.random.RandomGenerator;

/** A distribution of the delays that are added to messages before they are sent. */
interface DelayDistribution {

    /** No delay. */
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

    /** Draws a random delay, which is never negative. */
    long nextNanos(RandomGenerator random);
}
