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
public record WarsModel(LatencySource latencies, RandomGenerator random) {

    /** Draws the model's four times, in milliseconds. */
    public interface LatencySource {

        /**
         * W: the time at which each replica has the write. The first replica is the coordinator.
         */
        double[] write(int replicas, RandomGenerator random);

        /** A: the one-way latency of a write's acknowledgement. */
        double acknowledgement(RandomGenerator random);

        /** R: the one-way latency of a read request. */
        double read(RandomGenerator random);

        /** S: the one-way latency of a read response. */
        double response(RandomGenerator random);
    }

    /** Where requests originate, and which replicas a read queries. */
    public enum RequestRouting {
        /**
         * As in the paper: neither the writer nor the reader is a replica, and the read queries all
         * replicas.
         */
        REMOTE,
        /**
         * As in Coterie: one replica coordinates the write, and stores it without network latency.
         * Another replica coordinates the read, and queries itself, at no cost, and r−1 other
         * replicas.
         */
        COORDINATED,
        /**
         * As behind a load balancer: the read is sent from the write's coordinator to r randomly
         * chosen replicas.
         */
        ANY_REPLICAS
    }

    /**
     * Simulates pairs of a write and a read. Returns, in ascending order, how many milliseconds
     * after the acknowledgement each read must start to be fresh. A delay of 0 or less means that
     * the read is always fresh.
     */
    public double[] freshnessDelays(RequestRouting routing, int n, int r, int w, int trials) {
        return runSortedTrials(
                trials,
                () ->
                        switch (routing) {
                            case REMOTE -> remoteTrial(n, r, w);
                            case COORDINATED -> coordinatedTrial(n, r, w);
                            case ANY_REPLICAS -> anyReplicasTrial(n, r, w);
                        });
    }

    /** Simulates writes, and returns their latencies at the coordinator in ascending order. */
    double[] writeMillis(int n, int w, int trials) {
        return runSortedTrials(trials, () -> commitTime(latencies.write(n, random), w));
    }

    /**
     * The fraction of reads that are stale if they start {@code readDelayMillis} after the
     * acknowledgement.
     */
    public static double staleFraction(double[] freshnessDelays, double readDelayMillis) {
        return (double)
                        Arrays.stream(freshnessDelays)
                                .filter(delay -> delay > readDelayMillis)
                                .count()
                / freshnessDelays.length;
    }

    /** The nearest-rank quantile of the sorted values, or NaN if there are none. */
    public static double quantile(double[] sorted, double fraction) {
        if (sorted.length == 0) {
            return Double.NaN;
        }
        int rank = (int) Math.ceil(fraction * sorted.length);
        return sorted[Math.max(0, rank - 1)];
    }

    private static double[] runSortedTrials(int trials, DoubleSupplier trial) {
        double[] results = new double[trials];
        Arrays.setAll(results, _ -> trial.getAsDouble());
        Arrays.sort(results);
        return results;
    }

    private double remoteTrial(int n, int r, int w) {
        double[] writeArrivals = Arrays.copyOfRange(latencies.write(n + 1, random), 1, n + 1);
        double[] ackArrivals = new double[n];
        double[] readArrivals = new double[n];
        double[] responseArrivals = new double[n];
        for (int i = 0; i < n; i++) {
            ackArrivals[i] = writeArrivals[i] + latencies.acknowledgement(random);
            readArrivals[i] = latencies.read(random);
            responseArrivals[i] = readArrivals[i] + latencies.response(random);
        }
        double commitTime = kthSmallest(ackArrivals, w);
        double quorumResponseTime = kthSmallest(responseArrivals, r);
        double minDelay = Double.POSITIVE_INFINITY;
        for (int i = 0; i < n; i++) {
            if (responseArrivals[i] <= quorumResponseTime) {
                minDelay = Math.min(minDelay, writeArrivals[i] - commitTime - readArrivals[i]);
            }
        }
        return minDelay;
    }

    /** Replica 0 coordinates the write, replica 1 the read. */
    private double coordinatedTrial(int n, int r, int w) {
        double[] writeArrivals = latencies.write(n, random);
        double commitTime = commitTime(writeArrivals, w);
        double minDelay = writeArrivals[1] - commitTime;
        int otherReplicas = n - 1;
        int first = random.nextInt(otherReplicas);
        for (int k = 0; k < r - 1; k++) {
            int otherIndex = (first + k) % otherReplicas;
            int replica = otherIndex == 0 ? 0 : otherIndex + 1;
            minDelay =
                    Math.min(
                            minDelay, writeArrivals[replica] - commitTime - latencies.read(random));
        }
        return minDelay;
    }

    private double anyReplicasTrial(int n, int r, int w) {
        double[] writeArrivals = latencies.write(n, random);
        double commitTime = commitTime(writeArrivals, w);
        double minDelay = Double.POSITIVE_INFINITY;
        int remainingPicks = r;
        for (int i = 0; i < n; i++) {
            // Selection sampling: each set of r replicas is as likely as any other.
            if (random.nextInt(n - i) < remainingPicks) {
                remainingPicks--;
                double readArrival = i == 0 ? 0 : latencies.read(random);
                minDelay = Math.min(minDelay, writeArrivals[i] - commitTime - readArrival);
            }
        }
        return minDelay;
    }

    /** The time at which replica 0 has received w acknowledgements. */
    private double commitTime(double[] writeArrivals, int w) {
        double[] ackArrivals = writeArrivals.clone();
        for (int i = 1; i < writeArrivals.length; i++) {
            ackArrivals[i] += latencies.acknowledgement(random);
        }
        return kthSmallest(ackArrivals, w);
    }

    private static double kthSmallest(double[] values, int rank) {
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted[rank - 1];
    }
}
