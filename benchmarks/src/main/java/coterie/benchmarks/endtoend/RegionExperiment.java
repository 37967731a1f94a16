package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.harness.Ports;
import coterie.benchmarks.load.AdminProbe;
import coterie.benchmarks.load.ConsistencySettings;
import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.Variant;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures two regions of three nodes in one {@code dev} process, whose delay can change between
 * runs. Clients use the older region, unless a row says otherwise.
 */
final class RegionExperiment {

    private static final String BUCKET = "regions";
    private static final String DELAY = "80ms";
    private static final Duration CONVERGENCE_TIMEOUT = Duration.ofMinutes(30);

    /**
     * A request costs more at a low rate, so this share of the peak keeps half of the cores busy.
     */
    private static final double FRACTION_OF_PEAK = .2;

    private final Testbed testbed;

    RegionExperiment(Testbed testbed) {
        this.testbed = testbed;
    }

    List<ExperimentResult> measure() throws IOException, InterruptedException {
        int port = Ports.findFree(2 * Testbed.NODES).getFirst();
        try (ProcessCluster cluster =
                new ProcessCluster(testbed.launcher())
                        .startDev(Testbed.NODES, 2, port, List.of(), List.of())) {
            cluster.setBucketProperties(BUCKET, "{\"conflict\":\"last-write-wins\"}");
            int keys = testbed.size().keyCountFor(Testbed.VALUE_BYTES);
            Testbed.Case local =
                    testbed.newCase(
                                    cluster.firstNodes(Testbed.NODES),
                                    BUCKET,
                                    keys,
                                    Testbed.VALUE_BYTES,
                                    variant("local"))
                            .preload();
            testbed.warmUp(local);
            VariantSummary peak = testbed.measureSustained(local, testbed.size().runDuration());
            double rate = FRACTION_OF_PEAK * peak.perSecond();
            return List.of(
                    measureLatency(cluster, local, peak, rate),
                    measureIsolation(cluster, local, rate));
        }
    }

    private static Variant variant(String quorum) {
        return new Variant(
                "the peak, " + quorum,
                Mix.A,
                KeyDistribution.Name.uniform,
                Testbed.CLIENTS,
                0,
                Testbed.quorums(2, 2).with(ConsistencySettings.Setting.quorum, quorum));
    }

    private ExperimentResult measureLatency(
            ProcessCluster cluster, Testbed.Case local, VariantSummary peak, double rate)
            throws IOException, InterruptedException {
        Testbed.Case undelayed = local.atRate("local, no delay", rate);
        Testbed.Case strict = local.with(variant("strict"));
        List<Testbed.Case> delayed =
                List.of(
                        local.atRate("local, " + DELAY, rate),
                        strict.atRate("strict in the older region, " + DELAY, rate),
                        strict.withServers(cluster.lastNodes(Testbed.NODES))
                                .atRate("strict in the other, " + DELAY, rate));
        List<VariantSummary> rows = new ArrayList<>(List.of(peak, undelayed.newSummary()));
        delayed.forEach(load -> rows.add(load.newSummary()));
        for (int run = 1; run <= testbed.size().runs(); run++) {
            cluster.runConsoleCommand("delay 0ms", "the round trip");
            rows.get(1).add(undelayed.measure(run));
            cluster.runConsoleCommand("delay " + DELAY, "the round trip");
            for (int i = 0; i < delayed.size(); i++) {
                rows.get(2 + i).add(delayed.get(i).measure(run));
            }
        }
        testbed.requireNodesAlive(local);
        return new ExperimentResult(
                "regions", "Two regions: 1 KiB values, 50% reads, uniform", List.of(), rows);
    }

    /** Cuts the second region off, for five minutes in a full run, and times its catching up. */
    private ExperimentResult measureIsolation(
            ProcessCluster cluster, Testbed.Case local, double rate)
            throws IOException, InterruptedException {
        Duration isolation = testbed.size().runDuration().multipliedBy(75);
        cluster.runConsoleCommand("partition east", "cut off");
        VariantSummary isolated =
                testbed.measureSustained(local.atRate("isolated", rate), isolation);
        try (AdminProbe probe = new AdminProbe(cluster.allNodes().endpoints())) {
            long hints = probe.pendingHintCount();
            long start = System.nanoTime();
            cluster.runConsoleCommand("heal", "healed");
            Testbed.Case load = local.atRate("converging", rate);
            VariantSummary converging = load.newSummary();
            do {
                if (System.nanoTime() - start > CONVERGENCE_TIMEOUT.toNanos()) {
                    throw new IOException(
                            "the regions did not converge within "
                                    + CONVERGENCE_TIMEOUT.toMinutes()
                                    + " minutes");
                }
                testbed.measureSustained(load, testbed.size().runDuration())
                        .results()
                        .forEach(converging::add);
            } while (!hasConverged(probe));
            String result =
                    format(
                            "after %d s of isolation, %,d hints were delivered within %.0f s",
                            isolation.toSeconds(), hints, (System.nanoTime() - start) / 1e9);
            return new ExperimentResult(
                    "isolation",
                    "An isolated region",
                    List.of(result),
                    List.of(isolated, converging));
        }
    }

    private static boolean hasConverged(AdminProbe probe) throws IOException, InterruptedException {
        for (int node = 0; node < 2 * Testbed.NODES; node++) {
            if (probe.isRefilling(node)) {
                return false;
            }
        }
        return probe.pendingHintCount() == 0;
    }
}
