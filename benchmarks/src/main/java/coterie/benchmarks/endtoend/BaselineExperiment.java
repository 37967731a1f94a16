package coterie.benchmarks.endtoend;

import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.load.VariantSummary;
import coterie.benchmarks.load.workload.Mix;
import coterie.benchmarks.load.workload.Variant;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Compares this build with another, such as the last release, in interleaved runs. */
final class BaselineExperiment {

    private static final String LAST_WRITE_WINS_BUCKET = "last";
    private static final List<Integer> PERCENTAGES_OF_PEAK = List.of(50, 10);

    private final Testbed testbed;
    private final List<String> baselineLauncher;

    /**
     * @param baselineLauncher the command that runs the other build
     */
    BaselineExperiment(Testbed testbed, List<String> baselineLauncher) {
        this.testbed = testbed;
        this.baselineLauncher = baselineLauncher;
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        try (ProcessCluster currentCluster = testbed.startNodes();
                ProcessCluster baselineCluster =
                        new ProcessCluster(baselineLauncher).startServe(Testbed.NODES, List.of())) {
            List<Testbed.Case> currentCases = cases(currentCluster, "");
            List<Testbed.Case> baselineCases = cases(baselineCluster, ", baseline");
            List<VariantSummary> rows = new ArrayList<>();
            List<String> notes =
                    new ArrayList<>(List.of("the peak is this build's throughput with 50% reads"));
            for (int i = 0; i < currentCases.size(); i++) {
                List<Testbed.Case> pair = List.of(currentCases.get(i), baselineCases.get(i));
                // Warm up again, because each new kind of request triggers JIT recompilation.
                testbed.warmUp(pair);
                List<VariantSummary> measured =
                        testbed.measureCompiled(pair.getFirst().name(), pair);
                rows.addAll(measured);
                notes.add(measured.getFirst().pairedRatiosTo(measured.getLast()));
                if (i == 0) {
                    rows.addAll(measureAtPartialLoad(pair, rows.getFirst().perSecond()));
                }
            }

            return new ExperimentResult(
                    "baseline", "This build and the baseline: R=2, W=2, 1 KiB", notes, rows);
        }
    }

    private List<VariantSummary> measureAtPartialLoad(List<Testbed.Case> pair, double peak)
            throws IOException, InterruptedException {
        List<Testbed.Case> cases = new ArrayList<>();
        for (int percent : PERCENTAGES_OF_PEAK) {
            String name = percent + " % of the peak";
            cases.add(pair.getFirst().atRate(name, peak * percent / 100));
            cases.add(pair.getLast().atRate(name + ", baseline", peak * percent / 100));
        }
        return testbed.measureInterleaved(cases);
    }

    private List<Testbed.Case> cases(ProcessCluster cluster, String suffix)
            throws IOException, InterruptedException {
        cluster.setBucketProperties(LAST_WRITE_WINS_BUCKET, "{\"conflict\":\"last-write-wins\"}");
        int keys = testbed.size().keys();
        SystemUnderTest nodes = cluster.allNodes();
        Testbed.Case mixed =
                testbed.newCase(
                                nodes,
                                LAST_WRITE_WINS_BUCKET,
                                keys,
                                Testbed.VALUE_BYTES,
                                testbed.closedLoop("50% reads" + suffix, Mix.A, 2, 2))
                        .preload();
        Variant strong = testbed.uniformClosedLoop("uncached strong writes" + suffix, Mix.W, 2, 2);
        List<Testbed.Case> cases =
                List.of(
                        mixed,
                        mixed.with(testbed.closedLoop("reads" + suffix, Mix.C, 2, 2)),
                        mixed.with(testbed.closedLoop("writes" + suffix, Mix.W, 2, 2)),
                        testbed.newCase(
                                nodes,
                                "siblings",
                                keys,
                                Testbed.VALUE_BYTES,
                                testbed.closedLoop("writes with siblings" + suffix, Mix.W, 2, 2),
                                false),
                        testbed.newCase(
                                nodes,
                                "strong",
                                20 * keys,
                                Testbed.VALUE_BYTES,
                                strong.with(strong.quorums().withStrong(true))));

        testbed.warmUp(mixed);
        return cases;
    }
}
