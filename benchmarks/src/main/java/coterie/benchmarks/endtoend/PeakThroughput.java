package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.Variant;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A cluster's maximum closed-loop throughput for mix A with R=2, W=2 and values of 1 KiB.
 *
 * @param rows the results for each number of clients that was tried
 */
record PeakThroughput(List<VariantSummary> rows) {
    private static final int[] CLIENT_COUNTS = {64, 256};

    /** Preloads the keys, warms the cluster up, and measures its peak throughput. */
    static Calibration calibrate(Testbed testbed, ProcessCluster cluster)
            throws IOException, InterruptedException {
        Testbed.Case load = preloadAndWarmUp(testbed, cluster);
        return new Calibration(measure(testbed, load, load.trial().variant().distribution()), load);
    }

    /** Measures the peak throughput of a load with the given key distribution. */
    static PeakThroughput measure(
            Testbed testbed, Testbed.Case load, KeyDistribution.Name distribution)
            throws IOException, InterruptedException {
        List<Testbed.Case> cases = new ArrayList<>();
        for (int clients : CLIENT_COUNTS) {
            cases.add(
                    load.closedLoop("closed loop, " + clients + " clients", distribution, clients));
        }
        return new PeakThroughput(testbed.measureInterleaved(cases));
    }

    static Testbed.Case preloadAndWarmUp(Testbed testbed, ProcessCluster cluster)
            throws IOException, InterruptedException {
        int keys = testbed.size().keyCountFor(Testbed.VALUE_BYTES);
        Variant mixed = testbed.closedLoop("A, R=2, W=2", Mix.A, 2, 2);
        Testbed.Case load =
                testbed.newCase(cluster.allNodes(), "rates", keys, Testbed.VALUE_BYTES, mixed)
                        .preload();
        testbed.warmUp(load);
        return load;
    }

    /** A peak and the load for which it was measured. */
    record Calibration(PeakThroughput peak, Testbed.Case load) {}

    /** Successes per second. */
    double perSecond() {
        return best().perSecond();
    }

    /** Returns the result with the highest throughput. */
    VariantSummary best() {
        return rows.stream()
                .max(Comparator.comparingDouble(VariantSummary::perSecond))
                .orElseThrow();
    }

    /** Describes the peak in one line, for the report. */
    String description() {
        return format("peak: %,.0f requests/s (%s)", perSecond(), best().name());
    }
}
