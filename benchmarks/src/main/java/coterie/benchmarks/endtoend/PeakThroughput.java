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
    private static final int[] CLIENTS = {64, 256};

    /**
     * Loads the keys, warms the cluster up, and finds its peak.
     *
     * @return that and the load, for which rates are then chosen
     */
    static Loaded of(Testbed ground, ProcessCluster cluster)
            throws IOException, InterruptedException {
        Testbed.Case load = loaded(ground, cluster);
        return new Loaded(of(ground, load, load.trial().variant().distribution()), load);
    }

    /** Finds the peak of a load whose keys are drawn in another way. */
    static PeakThroughput of(Testbed ground, Testbed.Case load, KeyDistribution.Name distribution)
            throws IOException, InterruptedException {
        List<Testbed.Case> cases = new ArrayList<>();
        for (int clients : CLIENTS) {
            cases.add(load.closed("closed loop, " + clients + " clients", distribution, clients));
        }
        return new PeakThroughput(ground.rows(cases));
    }

    /** The same keys and warming up, in a cluster whose peak is not asked for. */
    static Testbed.Case loaded(Testbed ground, ProcessCluster cluster)
            throws IOException, InterruptedException {
        int keys = ground.scale().keys(Testbed.VALUE_BYTES);
        Variant mixed = ground.closed("A, R=2, W=2", Mix.A, 2, 2);
        Testbed.Case load =
                ground.load(cluster.subject(), "rates", keys, Testbed.VALUE_BYTES, mixed).loaded();
        ground.heat(load);
        return load;
    }

    /** A peak and the load for which it was measured. */
    record Loaded(PeakThroughput peak, Testbed.Case load) {}

    /** Successes per second. */
    double perSecond() {
        return best().perSecond();
    }

    /** What it was found with. */
    VariantSummary best() {
        return rows.stream()
                .max(Comparator.comparingDouble(VariantSummary::perSecond))
                .orElseThrow();
    }

    /** For a remark. */
    String told() {
        return format("peak: %,.0f requests/s, of a %s", perSecond(), best().name());
    }
}
