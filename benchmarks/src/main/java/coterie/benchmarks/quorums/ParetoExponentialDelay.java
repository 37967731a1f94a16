package coterie.benchmarks.quorums;

import java.util.random.RandomGenerator;

/**
 * A delay drawn from a mixture of a Pareto and an exponential distribution.
 *
 * @param paretoShare the fraction of delays that are Pareto-distributed, 0 to 1
 * @param minMillis the Pareto distribution's minimum (x_m), in milliseconds
 * @param alpha its shape; the smaller, the heavier its tail
 * @param lambda the exponential distribution's rate per millisecond
 */
record ParetoExponentialDelay(double paretoShare, double minMillis, double alpha, double lambda) {

    private static final double NANOS_PER_MILLI = 1e6;

    long nextNanos(RandomGenerator random) {
        boolean pareto = random.nextDouble() < paretoShare;
        double tailProbability = 1 - random.nextDouble();
        double millis =
                pareto
                        ? minMillis / Math.pow(tailProbability, 1 / alpha)
                        : -Math.log(tailProbability) / lambda;
        return Math.round(millis * NANOS_PER_MILLI);
    }
}
