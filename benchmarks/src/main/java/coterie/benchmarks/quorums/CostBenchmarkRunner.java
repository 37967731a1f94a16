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

    /** One latency in a hundred, or a thousand, must be beyond what is called p99, or p99.9. */
    private static final int SAMPLES_FOR_P99 = 100;

    private static final int SAMPLES_FOR_P999 = 1000;

    private final Extent extent;
    private final ProgressPrinter progress;

    /**
     * The number, concurrency and duration of the runs.
     *
     * @param runs of each case
     * @param clients the number of clients for measuring throughput
     * @param fewClients the number of clients for measuring latency
     * @param measured the duration of each of these two measurements
     * @param settling the warm-up before each
     * @param heat how long the first cluster is loaded at the start, so that the JIT compiler has
     *     seen every request type
     */
    record Extent(
            int runs,
            int clients,
            int fewClients,
            Duration measured,
            Duration settling,
            Duration heat) {}

    /**
     * One section of the results.
     *
     * @param shape the cluster configuration
     * @param quorum which nodes' responses count
     */
    record Part(ClusterSetup shape, Quorum.Kind quorum) {

        /** What is asked in it: all that its number of nodes allows and no smaller one does. */
        List<CostCase> cases() {
            List<CostCase> cases = new ArrayList<>();
            for (Request request : List.of(Request.READ, Request.WRITE)) {
                QuorumSetting.LISTED.stream()
                        .filter(choice -> choice.belongsTo(shape.nodes()))
                        .map(choice -> request == Request.READ ? choice.read() : choice.write())
                        .distinct()
                        .forEach(need -> cases.add(of(request, need)));
            }
            for (CostCase.Row row : namedRows()) {
                cases.add(of(row.read(), QuorumSize.STRONG));
                cases.add(of(row.write(), QuorumSize.STRONG));
            }
            return cases;
        }

        CostCase of(Request request, QuorumSize need) {
            return new CostCase(shape, quorum, request, need);
        }

        /** These rows are always strict and need synced disks, so one kind of part has them. */
        List<CostCase.Row> namedRows() {
            return quorum == Quorum.Kind.STRICT
                            && shape.synced()
                            && shape.nodes() == QuorumSize.STRONG.n()
                    ? CostCase.Row.ALL
                    : List.of();
        }
    }

    CostBenchmarkRunner(Extent extent, ProgressPrinter progress) {
        this.extent = extent;
        this.progress = progress;
    }

    /** Measures; the prices come in the order of the parts. */
    Map<CostCase, Runs<RequestCost>> measure(List<Part> parts) throws RunnerException {
        Map<CostCase, Runs<RequestCost>> runs = new LinkedHashMap<>();
        try {
            heat(parts.getFirst());
            for (int run = 1; run <= extent.runs(); run++) {
                for (Part part : parts) {
                    progress.begins(part.shape() + ", " + part.quorum(), run, extent.runs());
                    for (CostCase one : part.cases()) {
                        runs.computeIfAbsent(one, _ -> new Runs<>()).add(measure(one));
                    }
                }
                // The next run has fresh clusters even if there is but one shape.
                InProcessCluster.closeShared();
            }
        } finally {
            InProcessCluster.closeShared();
        }
        return runs;
    }

    private void heat(Part part) throws RunnerException {
        progress.line("warming up");
        long end = System.nanoTime() + extent.heat().toNanos();
        while (System.nanoTime() - end < 0) {
            for (CostCase one : part.cases()) {
                RequestCost _ = measure(one);
            }
        }
    }

    private RequestCost measure(CostCase one) throws RunnerException {
        RunResult many = measure(one, Mode.Throughput, extent.clients(), TimeUnit.SECONDS);
        RunResult few = measure(one, Mode.SampleTime, extent.fewClients(), TimeUnit.MILLISECONDS);
        double asked = many.getPrimaryResult().getScore();
        Result<?> failures = many.getSecondaryResults().get("failed");
        double failed = failures == null ? 0 : failures.getScore();
        Statistics latencies = few.getPrimaryResult().getStatistics();
        long samples = latencies.getN();
        return new RequestCost(
                asked - failed,
                asked == 0 ? 0 : failed / asked,
                samples,
                latencies.getPercentile(50),
                samples >= SAMPLES_FOR_P99 ? latencies.getPercentile(99) : Double.NaN,
                samples >= SAMPLES_FOR_P999 ? latencies.getPercentile(99.9) : Double.NaN);
    }

    private RunResult measure(CostCase one, Mode mode, int threads, TimeUnit unit)
            throws RunnerException {
        ClusterSetup shape = one.shape();
        Collection<RunResult> results =
                new Runner(
                                new OptionsBuilder()
                                        .include(
                                                RequestTypeBenchmark.class
                                                                .getName()
                                                                .replace(".", "\\.")
                                                        + "\\."
                                                        + one.request().method()
                                                        + "$")
                                        .param("nodes", Integer.toString(shape.nodes()))
                                        .param("links", shape.links().label())
                                        .param("fault", shape.fault().name())
                                        .param("synced", Boolean.toString(shape.synced()))
                                        .param("quorum", one.quorum().name())
                                        .param("replicas", one.need().toString())
                                        .mode(mode)
                                        .threads(threads)
                                        .timeUnit(unit)
                                        .forks(0)
                                        .warmupIterations(1)
                                        .warmupTime(time(extent.settling()))
                                        .measurementIterations(1)
                                        .measurementTime(time(extent.measured()))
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
