package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Measures latency at 60 % of the peak rate on a healthy cluster and on one whose third node was
 * killed, in interleaved runs. Clients use the first two nodes of each.
 */
final class DeadNodeExperiment {
    private static final double SHARE = .6;
    private static final int STAYING = 2;

    private final Testbed ground;

    DeadNodeExperiment(Testbed ground) {
        this.ground = ground;
    }

    ExperimentResult measure(ProcessCluster whole, PeakThroughput.Loaded loaded)
            throws IOException, InterruptedException {
        try (ProcessCluster broken = ground.startNodes()) {
            Testbed.Case other = PeakThroughput.loaded(ground, broken);
            broken.kill(Testbed.NODES - 1);
            ground.progress().line("n3 of the second cluster was killed; its peers notice");
            TimeUnit.NANOSECONDS.sleep(ground.scale().detection().toNanos());
            ground.heat(other.at(broken.firstOf(STAYING)));
            double rate = SHARE * loaded.peak().perSecond();
            Testbed.Case quiet = loaded.load().at(whole.firstOf(STAYING)).atRate("quiet", rate);
            Testbed.Case dead = other.at(broken.firstOf(STAYING)).atRate("one of three dead", rate);
            List<VariantSummary> rows = ground.rows(List.of(quiet, dead));
            return new ExperimentResult(
                    "dead",
                    "At 60 % of the peak rate, with a dead node",
                    List.of(
                            loaded.peak().told(),
                            format(
                                    "each on a cluster of its own; the dead node was killed %d s before the first run",
                                    ground.scale().detection().toSeconds())),
                    rows);
        }
    }
}
