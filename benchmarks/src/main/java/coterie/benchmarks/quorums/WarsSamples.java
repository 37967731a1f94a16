package coterie.benchmarks.quorums;

import coterie.advice.WarsModel;
import java.util.Arrays;
import java.util.random.RandomGenerator;

/**
 * Sorted samples of one-way message latencies in milliseconds, named as in the WARS model.
 *
 * @param writeMillis a write request, until the replica has the write
 * @param ackMillis its acknowledgement
 * @param readMillis a read request, until the replica has read
 * @param responseMillis its response
 * @param localWriteMillis a write at the coordinating replica, from the time when it is sent to the
 *     others
 */
@SuppressWarnings("ArrayRecordComponent") // measurements, compared by nobody
record WarsSamples(
        double[] writeMillis,
        double[] ackMillis,
        double[] readMillis,
        double[] responseMillis,
        double[] localWriteMillis)
        implements WarsModel.LatencySource {

    /** Whether there is something to draw from of each kind. */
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
