package coterie.benchmarks.quorums;

import coterie.advice.WarsModel;
import java.util.Arrays;
import java.util.random.RandomGenerator;

/**
 * Sorted samples of the one-way message latencies of the WARS model (write, acknowledgement, read,
 * response) of Bailis et al., 2012.
 *
 * @param writeMillis the time from sending a write until the replica has stored it
 * @param ackMillis the transit time of its acknowledgement
 * @param readMillis the time from sending a read until the replica has executed it
 * @param responseMillis the transit time of its response
 * @param localWriteMillis the time until the coordinator has stored a write, counted from when it
 *     sent the write to the other replicas
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
record WarsSamples(
        double[] writeMillis,
        double[] ackMillis,
        double[] readMillis,
        double[] responseMillis,
        double[] localWriteMillis)
        implements WarsModel.LatencySource {

    boolean hasSamplesOfEveryKind() {
        return writeMillis.length > 0
                && ackMillis.length > 0
                && readMillis.length > 0
                && responseMillis.length > 0
                && localWriteMillis.length > 0;
    }

    @Override
    public double[] write(int replicas, RandomGenerator random) {
        double[] latencies = new double[replicas];
        Arrays.setAll(latencies, i -> draw(i == 0 ? localWriteMillis : writeMillis, random));
        return latencies;
    }

    @Override
    public double acknowledgement(RandomGenerator random) {
        return draw(ackMillis, random);
    }

    @Override
    public double read(RandomGenerator random) {
        return draw(readMillis, random);
    }

    @Override
    public double response(RandomGenerator random) {
        return draw(responseMillis, random);
    }

    private static double draw(double[] samples, RandomGenerator random) {
        return samples[random.nextInt(samples.length)];
    }
}
