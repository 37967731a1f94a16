package coterie.advice;

import java.util.Arrays;
import java.util.function.DoubleSupplier;
import java.util.random.RandomGenerator;

/**
 * A Monte Carlo model that predicts read staleness from message latencies. It is the WARS model of
 * Probabilistically Bounded Staleness (Bailis et al., PVLDB 5(8), 2012, §4.1).
 *
 * <p>A write reaches replica i after W<sub>i</sub>, and is acknowledged to the client at the w-th
 * smallest W<sub>i</sub>+A<sub>i</sub>. A read that starts t later reaches replica i after
 * R<sub>i</sub>. It uses the first r responses, those with the smallest
 * R<sub>i</sub>+S<sub>i</sub>, and is fresh if one of those replicas had the write when the read
 * arrived. Each trial therefore yields the smallest t at which its read is fresh.
 */
public record WarsModel(Times times, RandomGenerator random) {

    /** Draws the model's four times, in milliseconds. */
    public interface Times {

        /** W: when each of so many replicas has one write. The first coordinates it. */
        double[] write(int replicas, RandomGenerator random);

        /** A: an acknowledgement's way back. */
        double acknowledgement(RandomGenerator random);

        /** R: a read's way to a replica. */
        double read(RandomGenerator random);

        /** S: the way of its response. */
        double response(RandomGenerator random);
    }

    /** Where requests originate, and which replicas a read queries. */
    public enum Model {
        /** As in the paper: writer and reader stand beside all replicas, and all are asked. */
        REMOTE,
        /**
         * As it is here: the write is coordinated by one replica, whose own write crosses no link,
         * and the read by another one, which asks itself, at no cost, and r−1 of the others.
         */
        COORDINATED,
        /**
         * As behind a load balancer: the read begins where the write was coordinated, and goes to
         * any r replicas.
         */
        ANY_REPLICAS
    }

    /**
     * For so many pairs of a write and a read: how much later than the acknowledgement the read
     * must begin to be fresh, in milliseconds, sorted; 0 or less where it always is.
     */
    public double[] freshFrom(Model model, int n, int r, int w, int draws) {
        return sorted(
                draws,
                () ->
                        switch (model) {
                            case REMOTE -> remote(n, r, w);
                            case COORDINATED -> coordinated(n, r, w);
                            case ANY_REPLICAS -> anyReplicas(n, r, w);
                        });
    }

    /** How long so many writes take at the replica that coordinates them, sorted. */
    double[] writeMillis(int n, int w, int draws) {
        return sorted(draws, () -> committed(times.write(n, random), w));
    }

    /** Which share of the reads that begin so much later is stale. */
    public static double staleShare(double[] freshFrom, double laterMillis) {
        return (double) Arrays.stream(freshFrom).filter(from -> from > laterMillis).count()
                / freshFrom.length;
    }

    /**
     * The least that no less than such a share of the sorted values does not exceed; NaN of none.
     */
    public static double quantile(double[] sorted, double share) {
        if (sorted.length == 0) {
            return Double.NaN;
        }
        int rank = (int) Math.ceil(share * sorted.length);
        return sorted[Math.max(0, rank - 1)];
    }

    private static double[] sorted(int draws, DoubleSupplier draw) {
        double[] all = new double[draws];
        Arrays.setAll(all, _ -> draw.getAsDouble());
        Arrays.sort(all);
        return all;
    }

    private double remote(int n, int r, int w) {
        double[] reached = Arrays.copyOfRange(times.write(n + 1, random), 1, n + 1);
        double[] acknowledged = new double[n];
        double[] asked = new double[n];
        double[] answered = new double[n];
        for (int i = 0; i < n; i++) {
            acknowledged[i] = reached[i] + times.acknowledgement(random);
            asked[i] = times.read(random);
            answered[i] = asked[i] + times.response(random);
        }
        double committed = smallest(acknowledged, w);
        double last = smallest(answered, r);
        double needed = Double.POSITIVE_INFINITY;
        for (int i = 0; i < n; i++) {
            if (answered[i] <= last) {
                needed = Math.min(needed, reached[i] - committed - asked[i]);
            }
        }
        return needed;
    }

    /** Replica 0 coordinates the write, replica 1 the read. */
    private double coordinated(int n, int r, int w) {
        double[] reached = times.write(n, random);
        double committed = committed(reached, w);
        double needed = reached[1] - committed;
        int others = n - 1;
        int first = random.nextInt(others);
        for (int k = 0; k < r - 1; k++) {
            int other = (first + k) % others;
            int replica = other == 0 ? 0 : other + 1;
            needed = Math.min(needed, reached[replica] - committed - times.read(random));
        }
        return needed;
    }

    private double anyReplicas(int n, int r, int w) {
        double[] reached = times.write(n, random);
        double committed = committed(reached, w);
        double needed = Double.POSITIVE_INFINITY;
        int wanted = r;
        for (int i = 0; i < n; i++) {
            // Selection sampling: each set of r replicas is as likely as any other.
            if (random.nextInt(n - i) < wanted) {
                wanted--;
                double asked = i == 0 ? 0 : times.read(random);
                needed = Math.min(needed, reached[i] - committed - asked);
            }
        }
        return needed;
    }

    /** When replica 0 has heard w acknowledgements. */
    private double committed(double[] reached, int w) {
        double[] acknowledged = reached.clone();
        for (int i = 1; i < reached.length; i++) {
            acknowledged[i] += times.acknowledgement(random);
        }
        return smallest(acknowledged, w);
    }

    private static double smallest(double[] values, int rank) {
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted[rank - 1];
    }
}
