package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.harness.PairedRatio;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.RunResult;
import coterie.benchmarks.load.StandingLoad;
import coterie.benchmarks.load.VariantSummary;
import coterie.benchmarks.load.workload.ConsistencySettings;
import coterie.benchmarks.load.workload.Mix;
import coterie.benchmarks.load.workload.Variant;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Compares this build with another, such as the last release. A shared host changes its speed
 * within seconds, so both clusters keep running, and the load switches between them ten times a
 * second. Two JVMs of one build also differ, by what they have compiled, so each run starts a fresh
 * pair of clusters.
 */
final class BaselineExperiment {

    private static final Duration TURN = Duration.ofMillis(100);

    /** The spread between these parts of a run gives its error. */
    private static final int BLOCKS = 10;

    private static final int MIN_PAIRS_PER_BLOCK = 10;

    /** A rate at which requests seldom meet, so that any wait shows in their latency. */
    private static final int LIGHT_RATE = 500;

    enum Load {
        mixed,
        reads,
        writes,
        overwrites,
        siblings,
        strong,
        light
    }

    /** The results of one load, with those of each block of each run. */
    private record Comparison(VariantSummary current, VariantSummary baseline) {

        Comparison(Testbed.Case current, Testbed.Case baseline) {
            this(current.newSummary(), baseline.newSummary());
        }

        String describe() {
            return format(
                    "%s ÷ baseline: CPU time %s, throughput %s, median latency %s",
                    current.name(),
                    ratio(RunResult::serverMicros),
                    ratio(RunResult::throughput),
                    ratio(block -> block.stats().latencies().getValueAtPercentile(50)));
        }

        private String ratio(ToDoubleFunction<RunResult> metric) {
            return PairedRatio.describeWithError(
                    current.results(), baseline.results(), metric, BLOCKS);
        }
    }

    private final Testbed testbed;
    private final List<String> baselineLauncher;
    private final List<Load> loads;
    private final int pairsPerBlock;

    /**
     * @param baselineLauncher the command that runs the other build
     */
    BaselineExperiment(Testbed testbed, List<String> baselineLauncher, List<Load> loads) {
        this.testbed = testbed;
        this.baselineLauncher = baselineLauncher;
        this.loads = loads;
        this.pairsPerBlock =
                (int) Math.max(MIN_PAIRS_PER_BLOCK, testbed.size().runDuration().dividedBy(TURN));
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        Map<Load, Comparison> comparisons = new EnumMap<>(Load.class);
        for (int run = 1; run <= testbed.size().runs(); run++) {
            try (ProcessCluster currentCluster = testbed.startNodes();
                    ProcessCluster baselineCluster =
                            new ProcessCluster(baselineLauncher)
                                    .startServe(Testbed.NODES, List.of())) {
                Testbed.Case currentKeys = preload(currentCluster);
                Testbed.Case baselineKeys = preload(baselineCluster);
                for (Load load : loads) {
                    testbed.progress().println("run " + run + ": " + load);
                    Testbed.Case current = caseOf(load, currentKeys, "");
                    Testbed.Case baseline = caseOf(load, baselineKeys, ", baseline");
                    compare(
                            current,
                            baseline,
                            comparisons.computeIfAbsent(
                                    load, _ -> new Comparison(current, baseline)));
                }
            }
        }
        List<String> notes = new ArrayList<>();
        notes.add(
                format(
                        "%d pairs of turns of 0.1 s in each run; ± is two standard errors",
                        BLOCKS * pairsPerBlock));
        List<VariantSummary> rows = new ArrayList<>();
        for (Comparison comparison : comparisons.values()) {
            notes.add(comparison.describe());
            rows.addAll(List.of(comparison.current(), comparison.baseline()));
        }
        return new ExperimentResult(
                "baseline", "This build and the baseline: R=2, W=2, 1 KiB", notes, rows);
    }

    private void compare(Testbed.Case currentCase, Testbed.Case baselineCase, Comparison results)
            throws IOException, InterruptedException {
        try (StandingLoad current = currentCase.bench().standingLoad(currentCase.trial());
                StandingLoad baseline = baselineCase.bench().standingLoad(baselineCase.trial())) {
            // Each new kind of request makes the JVMs compile again.
            testbed.rounds()
                    .awaitCompilation(currentCase.name(), () -> runBlock(current, baseline, 0));
            for (int block = 1; block <= BLOCKS; block++) {
                List<RunResult> pair = runBlock(current, baseline, block);
                results.current().add(pair.getFirst());
                results.baseline().add(pair.getLast());
            }
        }
    }

    private List<RunResult> runBlock(StandingLoad current, StandingLoad baseline, int block)
            throws IOException {
        for (int pair = 0; pair < pairsPerBlock; pair++) {
            current.takeTurn(TURN);
            baseline.takeTurn(TURN);
        }
        return List.of(current.finishRun(block), baseline.finishRun(block));
    }

    private Testbed.Case preload(ProcessCluster cluster) throws IOException, InterruptedException {
        return testbed.newCase(
                        cluster.allNodes(),
                        "bench",
                        testbed.size().keys(),
                        Testbed.VALUE_BYTES,
                        testbed.closedLoop("loading", Mix.A, 2, 2))
                .preload();
    }

    private Testbed.Case caseOf(Load load, Testbed.Case loaded, String suffix) {
        String name = load + suffix;
        Variant writes = testbed.closedLoop(name, Mix.W, 2, 2);
        return switch (load) {
            case mixed -> loaded.with(testbed.closedLoop(name, Mix.A, 2, 2));
            case reads -> loaded.with(testbed.closedLoop(name, Mix.C, 2, 2));
            case writes -> loaded.with(writes);
            case overwrites ->
                    loaded.with(
                            writes.with(
                                    writes.quorums()
                                            .with(ConsistencySettings.Setting.overwrite, "true")));
            case siblings ->
                    testbed.newCase(
                            loaded.trial().servers(),
                            "siblings",
                            testbed.size().keys(),
                            Testbed.VALUE_BYTES,
                            writes,
                            false);
            // So many keys that the proposers cannot cache them.
            case strong ->
                    testbed.newCase(
                            loaded.trial().servers(),
                            "strong",
                            20 * testbed.size().keys(),
                            Testbed.VALUE_BYTES,
                            testbed.uniformClosedLoop(name, Mix.W, 2, 2)
                                    .with(writes.quorums().withStrong(true)));
            case light ->
                    loaded.with(testbed.closedLoop(name, Mix.A, 2, 2)).atRate(name, LIGHT_RATE);
        };
    }
}
