package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Measures latency at 60 % of the peak rate on a healthy cluster (the row "quiet") and on one whose
 * third node was killed, in interleaved runs. Clients use the first two nodes of each cluster.
 */
final class DeadNodeExperiment {
    private static final double FRACTION_OF_PEAK = .6;
    private static final int SURVIVING_NODES = 2;

    private final Testbed testbed;

    DeadNodeExperiment(Testbed testbed) {
        this.testbed = testbed;
    }

    ExperimentResult measure(ProcessCluster healthyCluster, PeakThroughput.Calibration calibration)
            throws IOException, InterruptedException {
        try (ProcessCluster degradedCluster = testbed.startNodes()) {
            Testbed.Case degradedLoad = PeakThroughput.preloadAndWarmUp(testbed, degradedCluster);
            degradedCluster.kill(Testbed.NODES - 1);
            testbed.progress()
                    .println("killed n3 of the second cluster; waiting for failure detection");
            TimeUnit.NANOSECONDS.sleep(testbed.size().failureDetectionTime().toNanos());
            testbed.warmUp(degradedLoad.withServers(degradedCluster.firstNodes(SURVIVING_NODES)));
            double rate = FRACTION_OF_PEAK * calibration.peak().perSecond();
            Testbed.Case healthyCase =
                    calibration
                            .load()
                            .withServers(healthyCluster.firstNodes(SURVIVING_NODES))
                            .atRate("quiet", rate);
            Testbed.Case deadNodeCase =
                    degradedLoad
                            .withServers(degradedCluster.firstNodes(SURVIVING_NODES))
                            .atRate("one of three dead", rate);
            List<VariantSummary> rows =
                    testbed.measureInterleaved(List.of(healthyCase, deadNodeCase));
            return new ExperimentResult(
                    "dead",
                    "At 60 % of the peak rate, with a dead node",
                    List.of(
                            calibration.peak().description(),
                            format(
                                    "each row has its own cluster;"
                                            + " the node was killed %d s before the first run",
                                    testbed.size().failureDetectionTime().toSeconds())),
                    rows);
        }
    }
}
