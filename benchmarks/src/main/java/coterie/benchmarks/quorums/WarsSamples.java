package coterie.benchmarks.quorums;

import coterie.advice.WarsModel;
import java.util.Arrays;
import java.util.random.RandomGenerator;

/**
 * Sorted samples of one-way message latencies in milliseconds, named as in the WARS model.
 *
 * @param w a write request, until the replica has the write
 * @param a its acknowledgement
 * @param r a read request, until the replica has read
 * @param s its response
 * @param local a write at the coordinating replica, from the time when it is sent to the others
 */
@SuppressWarnings("ArrayRecordComponent") // measurements, compared by nobody
record WarsSamples(double[] w, double[] a, double[] r, double[] s, double[] local)
        implements WarsModel.Times {

    /** Whether there is something to draw from of each kind. */
    boolean isComplete() {
        return w.length > 0 && a.length > 0 && r.length > 0 && s.length > 0 && local.length > 0;
    }

    @Override
    public double[] write(int replicas, RandomGenerator random) {
        double[] reached = new double[replicas];
        Arrays.setAll(reached, i -> draw(i == 0 ? local : w, random));
        return reached;
    }

    @Override
    public double acknowledgement(RandomGenerator random) {
        return draw(a, random);
    }

    @Override
    public double read(RandomGenerator random) {
        return draw(r, random);
    }

    @Override
    public double response(RandomGenerator random) {
        return draw(s, random);
    }

    private static double draw(double[] from, RandomGenerator random) {
        return from[random.nextInt(from.length)];
    }
}
