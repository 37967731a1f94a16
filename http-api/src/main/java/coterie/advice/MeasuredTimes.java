package coterie.advice;

import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The latencies of the WARS model, drawn from samples. Nodes have no common clock, so a one-way
 * latency is taken as half the round trip of a read.
 */
final class MeasuredTimes implements WarsModel.Times {

    private static final double MICROS_PER_MILLI = 1_000;

    private final List<WriteSample> samples;
    private final double[] oneWay;
    private final double acknowledgement;

    /**
     * @param samples each with the times of at least two replicas
     */
    MeasuredTimes(List<WriteSample> samples) {
        this.samples = samples;
        this.oneWay =
                samples.stream()
                        .flatMap(sample -> sample.read().stream().skip(1))
                        .mapToDouble(micros -> micros / MICROS_PER_MILLI / 2)
                        .sorted()
                        .toArray();
        this.acknowledgement = WarsModel.quantile(oneWay, 0.5);
    }

    /**
     * The replicas of one write are slow or quick together, since they meet the same load, so their
     * times come from one sample as far as it has enough.
     */
    @Override
    public double[] write(int replicas, RandomGenerator random) {
        double[] reached = new double[replicas];
        int filled = 0;
        while (filled < replicas) {
            List<Long> stored = samples.get(random.nextInt(samples.size())).stored();
            if (filled == 0) {
                reached[filled++] = stored.getFirst() / MICROS_PER_MILLI;
            }
            int others = stored.size() - 1;
            int first = random.nextInt(others);
            for (int i = 0; i < others && filled < replicas; i++) {
                double heard = stored.get(1 + (first + i) % others) / MICROS_PER_MILLI;
                reached[filled++] = heard - acknowledgement;
            }
        }
        return reached;
    }

    /** It is what {@link #write} took off, so that a write takes as long as was measured. */
    @Override
    public double acknowledgement(RandomGenerator random) {
        return acknowledgement;
    }

    @Override
    public double read(RandomGenerator random) {
        return oneWay[random.nextInt(oneWay.length)];
    }

    @Override
    public double response(RandomGenerator random) {
        return read(random);
    }

    /** The round trip within which so many reads that ask r replicas have all their answers. */
    double readMillis(int r, double share) {
        double[] own =
                samples.stream()
                        .mapToDouble(sample -> sample.read().getFirst() / MICROS_PER_MILLI)
                        .sorted()
                        .toArray();
        // The slowest of k independent answers is below x as often as one is, to the power of k.
        double others = r == 1 ? 0 : 2 * WarsModel.quantile(oneWay, Math.pow(share, 1.0 / (r - 1)));
        return Math.max(WarsModel.quantile(own, share), others);
    }
}
