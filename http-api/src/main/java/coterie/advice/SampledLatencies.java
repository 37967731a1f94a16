package coterie.advice;

import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The write, acknowledgement, read and response latencies for {@link WarsModel}, drawn from
 * samples. Nodes have no common clock, so a one-way latency is taken as half the round trip of a
 * read.
 */
final class SampledLatencies implements WarsModel.LatencySource {

    private static final double MICROS_PER_MILLI = 1_000;

    private final List<WriteSample> samples;
    private final double[] oneWayMillis;
    private final double acknowledgementMillis;

    /**
     * @param samples each with the times of at least two replicas
     */
    SampledLatencies(List<WriteSample> samples) {
        this.samples = samples;
        this.oneWayMillis =
                samples.stream()
                        .flatMap(sample -> sample.read().stream().skip(1))
                        .mapToDouble(micros -> micros / MICROS_PER_MILLI / 2)
                        .sorted()
                        .toArray();
        this.acknowledgementMillis = WarsModel.quantile(oneWayMillis, 0.5);
    }

    /**
     * The latencies of one write's replicas are correlated, because they run under the same load.
     * They are therefore drawn from a single sample if it has enough replicas.
     */
    @Override
    public double[] write(int replicas, RandomGenerator random) {
        double[] arrivalMillis = new double[replicas];
        int filled = 0;
        while (filled < replicas) {
            List<Long> stored = samples.get(random.nextInt(samples.size())).stored();
            if (filled == 0) {
                arrivalMillis[filled++] = stored.getFirst() / MICROS_PER_MILLI;
            }
            int remoteCount = stored.size() - 1;
            int first = random.nextInt(remoteCount);
            for (int i = 0; i < remoteCount && filled < replicas; i++) {
                double acknowledgedMillis =
                        stored.get(1 + (first + i) % remoteCount) / MICROS_PER_MILLI;
                arrivalMillis[filled++] = acknowledgedMillis - acknowledgementMillis;
            }
        }
        return arrivalMillis;
    }

    /**
     * Returns the constant that {@link #write} subtracted, so that the total equals the measured
     * latency.
     */
    @Override
    public double acknowledgement(RandomGenerator random) {
        return acknowledgementMillis;
    }

    @Override
    public double read(RandomGenerator random) {
        return oneWayMillis[random.nextInt(oneWayMillis.length)];
    }

    @Override
    public double response(RandomGenerator random) {
        return read(random);
    }

    /** The given quantile of the latency of a read that waits for r replicas. */
    double readMillis(int r, double quantile) {
        double[] localMillis =
                samples.stream()
                        .mapToDouble(sample -> sample.read().getFirst() / MICROS_PER_MILLI)
                        .sorted()
                        .toArray();
        // The CDF of the slowest of k independent responses is the CDF of one response, raised to
        // the power k.
        double remoteMillis =
                r == 1
                        ? 0
                        : 2 * WarsModel.quantile(oneWayMillis, Math.pow(quantile, 1.0 / (r - 1)));
        return Math.max(WarsModel.quantile(localMillis, quantile), remoteMillis);
    }
}
