package coterie.benchmarks.quorums;

import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.quorums.CostCase.Request;
import coterie.replication.api.Quorum;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.results.Result;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;
import org.openjdk.jmh.util.Statistics;

/**
 * Measures all {@link CostCase}s in interleaved runs, so that background load affects them equally.
 * Each run starts a new cluster for each {@link ClusterSetup} and measures its cases in turn.
 *
 * <p>JMH runs in this process without forking, because a fork for each case would spend its time
 * starting clusters. The cases therefore share JIT profiles, as the request types in a real node
 * do.
 */
final class CostBenchmarkRunner {

    /** A percentile is reported only if there are enough samples for one to lie above it. */
    private static final int SAMPLES_FOR_P99 = 100;

    private static final int SAMPLES_FOR_P999 = 1000;

    private final RunSettings settings;
    private final ProgressPrinter progress;

    /**
     * The number, concurrency and duration of the runs.
     *
     * @param runs the number of runs of each case
     * @param throughputClients the number of clients for measuring throughput
     * @param latencyClients the number of clients for measuring latency
     * @param duration the duration of each of these two measurements
     * @param warmup the unmeasured period before each measurement
     * @param jitWarmup how long the first cluster is under load at the start, so that the JIT
     *     compiler has seen every request type
     */
    record RunSettings(
            int runs,
            int throughputClients,
            int latencyClients,
            Duration duration,
            Duration warmup,
            Duration jitWarmup) {}

    /**
     * One section of the results.
     *
     * @param setup the cluster configuration
     * @param quorum whether quorums are strict or sloppy
     */
    record Section(ClusterSetup setup, Quorum.Kind quorum) {

        /**
         * Returns the cases for this section's cluster size, except those that are measured on a
         * smaller cluster.
         */
        List<CostCase> cases() {
            List<CostCase> cases = new ArrayList<>();
            for (Request request : List.of(Request.READ, Request.WRITE)) {
                QuorumSetting.COST_TABLE_SETTINGS.stream()
                        .filter(setting -> setting.isMeasuredOn(setup.nodes()))
                        .map(setting ->
                                request == Request.READ
                                        ? setting.readQuorum()
                                        : setting.writeQuorum())
                        .distinct()
                        .forEach(quorumSize -> cases.add(caseFor(request, quorumSize)));
            }
            for (CostCase.Row row : sessionAndStrongRows()) {
                cases.add(caseFor(row.read(), QuorumSize.MAJORITY_OF_THREE));
                cases.add(caseFor(row.write(), QuorumSize.MAJORITY_OF_THREE));
            }
            return cases;
        }

        CostCase caseFor(Request request, QuorumSize quorumSize) {
            return new CostCase(setup, quorum, request, quorumSize);
        }

        /**
         * Returns the rows for sessions, strong keys and transactions. Only sections with three
         * nodes, strict quorums and synced disks have them.
         */
        List<CostCase.Row> sessionAndStrongRows() {
            return quorum == Quorum.Kind.STRICT
                            && setup.synced()
                            && setup.nodes() == QuorumSize.MAJORITY_OF_THREE.n()
                    ? CostCase.Row.ALL
                    : List.of();
        }
    }

    CostBenchmarkRunner(RunSettings settings, ProgressPrinter progress) {
        this.settings = settings;
        this.progress = progress;
    }

    /** Measures all cases, and returns their costs in the order of the sections. */
    Map<CostCase, Runs<RequestCost>> measure(List<Section> sections) throws RunnerException {
        Map<CostCase, Runs<RequestCost>> runs = new LinkedHashMap<>();
        try {
            warmUp(sections.getFirst());
            for (int run = 1; run <= settings.runs(); run++) {
                for (Section section : sections) {
                    progress.announceRun(
                            section.setup() + ", " + section.quorum(), run, settings.runs());
                    for (CostCase costCase : section.cases()) {
                        runs.computeIfAbsent(costCase, _ -> new Runs<>()).add(measure(costCase));
                    }
                }
                // Each run gets new clusters, even if there is only one setup.
                InProcessCluster.closeShared();
            }
        } finally {
            InProcessCluster.closeShared();
        }
        return runs;
    }

    private void warmUp(Section section) throws RunnerException {
        progress.println("warming up");
        long end = System.nanoTime() + settings.jitWarmup().toNanos();
        while (System.nanoTime() - end < 0) {
            for (CostCase costCase : section.cases()) {
                RequestCost _ = measure(costCase);
            }
        }
    }

    private RequestCost measure(CostCase costCase) throws RunnerException {
        RunResult throughputRun =
                measure(costCase, Mode.Throughput, settings.throughputClients(), TimeUnit.SECONDS);
        RunResult latencyRun =
                measure(
                        costCase,
                        Mode.SampleTime,
                        settings.latencyClients(),
                        TimeUnit.MILLISECONDS);
        double attempted = throughputRun.getPrimaryResult().getScore();
        Result<?> failures = throughputRun.getSecondaryResults().get("failed");
        double failed = failures == null ? 0 : failures.getScore();
        Statistics latencies = latencyRun.getPrimaryResult().getStatistics();
        long samples = latencies.getN();
        return new RequestCost(
                attempted - failed,
                attempted == 0 ? 0 : failed / attempted,
                samples,
                latencies.getPercentile(50),
                samples >= SAMPLES_FOR_P99 ? latencies.getPercentile(99) : Double.NaN,
                samples >= SAMPLES_FOR_P999 ? latencies.getPercentile(99.9) : Double.NaN);
    }

    private RunResult measure(CostCase costCase, Mode mode, int threads, TimeUnit unit)
            throws RunnerException {
        ClusterSetup setup = costCase.setup();
        Collection<RunResult> results =
                new Runner(
                                new OptionsBuilder()
                                        .include(
                                                RequestTypeBenchmark.class
                                                                .getName()
                                                                .replace(".", "\\.")
                                                        + "\\."
                                                        + costCase.request().benchmarkMethod()
                                                        + "$")
                                        .param("nodes", Integer.toString(setup.nodes()))
                                        .param("links", setup.linkLatency().label())
                                        .param("fault", setup.lastNodeCondition().name())
                                        .param("synced", Boolean.toString(setup.synced()))
                                        .param("quorum", costCase.quorum().name())
                                        .param("replicas", costCase.quorumSize().toString())
                                        .mode(mode)
                                        .threads(threads)
                                        .timeUnit(unit)
                                        .forks(0)
                                        .warmupIterations(1)
                                        .warmupTime(time(settings.warmup()))
                                        .measurementIterations(1)
                                        .measurementTime(time(settings.duration()))
                                        .shouldFailOnError(true)
                                        .verbosity(VerboseMode.SILENT)
                                        .build())
                        .run();
        return results.iterator().next();
    }

    private static TimeValue time(Duration duration) {
        return TimeValue.milliseconds(duration.toMillis());
    }
}
