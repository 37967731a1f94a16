package coterie.benchmarks.quorums;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.charts.Chart;
import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.TableOptions;
import coterie.benchmarks.harness.TempDirectory;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.Options;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code ./coterie bench quorums} command, which runs {@link QuorumBenchmark}. */
@Command(
        name = "quorums",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Compares choices of N, R and W by throughput, latency, stale reads and failures"
                    + " tolerated, in about six minutes.",
            "It runs real nodes in a JMH fork: on loopback, with link delays, and with one replica"
                    + " that is also 10 ms slower. Failed requests are left out of all figures, and"
                    + " make the exit status 1."
        },
        footer = "coterie bench quorums --output results")
public final class QuorumsCommand extends BenchmarkCommand {

    private static final String NAME = "quorums";

    @Option(
            names = "--settings",
            paramLabel = "N/R/W",
            split = ",",
            description = "Such as 3/2/2. N is 3 or 5. Default: all at N = 3, and four at N = 5.")
    private List<String> settings = List.of();

    @Option(
            names = "--scenarios",
            paramLabel = "NAME",
            split = ",",
            description = "loopback, link-delays or slow-replica. Default: all.")
    private List<String> scenarios = List.of();

    @Option(
            names = "--forks",
            paramLabel = "COUNT",
            defaultValue = "1",
            description = "JVMs that each repeat the comparison. Default: ${DEFAULT-VALUE}.")
    private int forks;

    @Option(
            names = "--runs",
            paramLabel = "COUNT",
            defaultValue = "3",
            description = "Interleaved runs in each fork. Default: ${DEFAULT-VALUE}.")
    private int runs;

    @Option(
            names = "--seconds",
            paramLabel = "SECONDS",
            defaultValue = "0.8",
            description = "The duration of each run. Default: ${DEFAULT-VALUE}.")
    private double seconds;

    @Option(
            names = "--warmup",
            paramLabel = "SECONDS",
            defaultValue = "45",
            description = "The warm-up of each fork. Default: ${DEFAULT-VALUE}.")
    private double warmup;

    @Option(
            names = "--clients",
            paramLabel = "COUNT",
            defaultValue = "32",
            description = "Concurrent clients. Default: ${DEFAULT-VALUE}.")
    private int clients;

    @Option(
            names = "--rate",
            paramLabel = "COUNT",
            defaultValue = QuorumBenchmark.DEFAULT_RATE,
            description =
                    "Reads, and writes, per second for measuring latency. Default: ${DEFAULT-VALUE}.")
    private int rate;

    @Option(
            names = "--redraw",
            paramLabel = "FILE",
            description =
                    "Measure nothing. Print the tables of a saved quorums.csv, and draw its charts beside it.")
    private @Nullable Path redraw;

    @Mixin private final TableOptions tables = new TableOptions();

    @Override
    protected int run() throws InterruptedException {
        try {
            return redraw == null ? measure() : redraw(redraw);
        } catch (RunnerException e) {
            return fail("the benchmark failed: " + e.getMessage());
        } catch (IOException e) {
            return fail("cannot read or write the results: " + e);
        }
    }

    private int redraw(Path csv) throws IOException {
        if (tables.hasOutputDirectory()) {
            throw new IllegalArgumentException("--redraw writes beside its file: omit --output");
        }
        QuorumReport report = new QuorumReport(QuorumResults.parse(Files.readAllLines(csv)));
        report.markdown(out());
        for (Map.Entry<String, Chart> chart : report.charts().entrySet()) {
            chart.getValue().write(csv.resolveSibling(NAME + "-" + chart.getKey() + ".svg"));
        }
        return 0;
    }

    private int measure() throws RunnerException, IOException, InterruptedException {
        QuorumSchedule schedule = schedule();
        List<QuorumRun> measured = new ArrayList<>();
        for (int fork = 0; fork < forks; fork++) {
            measured.addAll(
                    runFork(format("fork %d of %d", fork + 1, forks), schedule.steps(fork)));
        }
        QuorumResults results =
                QuorumResults.of(schedule.scenarios(), schedule.settings(), measured);
        QuorumReport report = new QuorumReport(results);
        long failed = measured.stream().mapToLong(QuorumRun::failed).sum();
        tables.write(
                NAME,
                out -> {
                    out.println("- failed requests: " + failed);
                    report.markdown(out);
                },
                results::csv,
                report.charts());
        for (QuorumRun run : measured) {
            if (run.failed() > 0) {
                err().println(run.failed() + " requests failed in " + run.quorumCase().encode());
            }
        }
        return failed == 0 ? 0 : 1;
    }

    private QuorumSchedule schedule() {
        requireRange("--forks", forks, 1, 100);
        requireRange("--runs", runs, 1, 100);
        requireRange("--seconds", seconds, .01, 300);
        requireRange("--warmup", warmup, 0, 600);
        requireRange("--clients", clients, 1, 1000);
        requireRange("--rate", rate, 1, 1_000_000);
        return new QuorumSchedule(
                scenarios.isEmpty()
                        ? List.of(Scenario.values())
                        : scenarios.stream().map(Scenario::fromLabel).distinct().toList(),
                settings.isEmpty()
                        ? QuorumSetting.COMPARISON_SETTINGS
                        : settings.stream().map(QuorumSetting::parse).distinct().toList(),
                runs,
                (int) Math.ceil(warmup / seconds));
    }

    private static void requireRange(String option, Number value, Number min, Number max) {
        if (!(value.doubleValue() >= min.doubleValue()
                && value.doubleValue() <= max.doubleValue())) {
            throw new IllegalArgumentException(
                    format("%s must be from %s to %s, not %s", option, min, max, value));
        }
    }

    private List<QuorumRun> runFork(String name, List<QuorumSchedule.Step> steps)
            throws RunnerException, IOException {
        RunResult result;
        try (TempDirectory directory = TempDirectory.create()) {
            Path file = directory.path().resolve("schedule");
            Files.write(file, steps.stream().map(step -> step.quorumCase().encode()).toList());
            result =
                    new Runner(options(steps, file), new ForkProgress(name, steps, err()))
                            .runSingle();
        }
        List<IterationResult> iterations =
                List.copyOf(result.getBenchmarkResults().iterator().next().getIterationResults());
        return IntStream.range(0, steps.size())
                .filter(i -> steps.get(i).isMeasured())
                .mapToObj(i -> QuorumRun.of(steps.get(i).quorumCase(), iterations.get(i)))
                .toList();
    }

    private Options options(List<QuorumSchedule.Step> steps, Path file) {
        // With a single value for each parameter, JMH starts one fork. The fork gets this JVM's
        // flags, which the report lists.
        QuorumCase first = steps.getFirst().quorumCase();
        List<String> flags = ManagementFactory.getRuntimeMXBean().getInputArguments();
        return new OptionsBuilder()
                .include(QuorumBenchmark.class.getName())
                .param("scenario", first.scenario().name())
                .param("nrw", first.setting().label())
                .param("workload", first.workload().name())
                .param("rate", Integer.toString(rate))
                .jvmArgs(flags.toArray(String[]::new))
                .jvmArgsAppend("-D" + QuorumBenchmark.SCHEDULE_PROPERTY + "=" + file)
                .threads(clients)
                .warmupIterations(0)
                .measurementIterations(steps.size())
                .measurementTime(TimeValue.milliseconds(duration(seconds).toMillis()))
                .addProfiler(LatencyProfiler.class)
                .shouldFailOnError(true)
                .build();
    }
}
