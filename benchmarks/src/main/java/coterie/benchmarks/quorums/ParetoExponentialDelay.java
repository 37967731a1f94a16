package coterie.benchmarks.quorums;

import java.util.Locale;
import java.util.random.RandomGenerator;

/**
 * A delay drawn from a mixture of a Pareto and an exponential distribution, plus a constant.
 *
 * @param paretoShare the fraction of delays that are Pareto-distributed, 0 to 1
 * @param minMillis the Pareto distribution's minimum (x_m), in milliseconds
 * @param alpha its shape; the smaller, the heavier its tail
 * @param lambda the exponential distribution's rate per millisecond
 * @param constantMillis added to every delay
 */
record ParetoExponentialDelay(
        double paretoShare, double minMillis, double alpha, double lambda, double constantMillis)
        implements DelayDistribution {

    private static final double NANOS_PER_MILLI = 1e6;

    @Override
    public long nextNanos(RandomGenerator random) {
        boolean pareto = random.nextDouble() < paretoShare;
        double tailProbability = 1 - random.nextDouble();
        double millis =
                pareto
                        ? minMillis / Math.pow(tailProbability, 1 / alpha)
                        : -Math.log(tailProbability) / lambda;
        return Math.round((constantMillis + millis) * NANOS_PER_MILLI);
    }

    /** Returns this distribution with an additional constant delay. */
    ParetoExponentialDelay plus(double millis) {
        return new ParetoExponentialDelay(
                paretoShare, minMillis, alpha, lambda, constantMillis + millis);
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%s%.2f %%: Pareto x_m %s ms, α %s; %.2f %%: exponential λ %s/ms",
                constantMillis > 0 ? constantMillis + " ms + " : "",
                100 * paretoShare,
                minMillis,
                alpha,
                100 * (1 - paretoShare),
                lambda);
    }
}
