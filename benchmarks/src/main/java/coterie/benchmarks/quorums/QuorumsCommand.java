package coterie.benchmarks.quorums;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.PatienceOption;
import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.Rounds;
import coterie.benchmarks.harness.TableOptions;
import coterie.simulator.command.svg.Chart;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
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
                    + " tolerated, in about seven minutes.",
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

    @Mixin private final PatienceOption patience = new PatienceOption();
    @Mixin private final TableOptions tables = new TableOptions();

    @Override
    protected int run() throws InterruptedException {
        try {
            return redraw == null ? measure() : redraw(redraw);
        } catch (IOException e) {
            return fail(
                    (redraw == null
                                    ? "the benchmark failed: "
                                    : "cannot read or write the results: ")
                            + e);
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

    private int measure() throws IOException, InterruptedException {
        QuorumSchedule schedule = schedule();
        Rounds rounds = patience.createRounds(duration(warmup));
        List<List<QuorumRun>> visits = new ArrayList<>();
        for (int fork = 0; fork < forks; fork++) {
            visits.addAll(runFork(fork, schedule, rounds));
        }
        List<QuorumRun> measured = visits.stream().flatMap(List::stream).toList();
        QuorumResults results =
                QuorumResults.of(schedule.scenarios(), schedule.settings(), measured);
        QuorumReport report = new QuorumReport(results);
        long failed = measured.stream().mapToLong(QuorumRun::failed).sum();
        tables.write(
                NAME,
                out -> {
                    out.println("- failed requests: " + failed);
                    rounds.printNotes(out);
                    report.markdown(out);
                    new QuorumRatios(schedule, visits).markdown(out);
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

    private List<List<QuorumRun>> runFork(int index, QuorumSchedule schedule, Rounds rounds)
            throws IOException, InterruptedException {
        ProgressPrinter progress = new ProgressPrinter(err());
        Random random = new Random(index);
        List<List<QuorumRun>> measured = new ArrayList<>();
        try (QuorumFork fork = new QuorumFork(options(schedule), err())) {
            progress.println("warming up");
            var _ = fork.run(schedule.warmUp(random));
            for (int n : schedule.clusterSizes()) {
                String name = format("fork %d of %d, N = %d", index + 1, forks, n);
                rounds.awaitCompilation(name, () -> fork.run(schedule.throughputCases(n)));
                List<QuorumSchedule.Visit> visits = schedule.visits(n, random);
                for (int i = 0; i < visits.size(); i++) {
                    List<QuorumCase> cases = visits.get(i).measured();
                    String visit = name + ", " + cases.getFirst().scenario().label();
                    progress.announceRun(visit, i + 1, visits.size());
                    var _ = fork.run(visits.get(i).settling());
                    measured.add(rounds.measure(visit, () -> fork.run(cases)));
                }
            }
        }
        return measured;
    }

    private ChainedOptionsBuilder options(QuorumSchedule schedule) {
        // With a single value for each parameter, JMH starts one fork. The fork gets this JVM's
        // flags, which the report lists.
        List<String> labels = schedule.allSettings().map(QuorumSetting::label).toList();
        List<String> flags = ManagementFactory.getRuntimeMXBean().getInputArguments();
        return new OptionsBuilder()
                .include(QuorumBenchmark.class.getName())
                .param("scenario", Scenario.LOOPBACK.name())
                .param("nrw", String.join(" ", labels))
                .param("workload", QuorumWorkload.READ.name())
                .param("rate", Integer.toString(rate))
                .jvmArgs(flags.toArray(String[]::new))
                .threads(clients)
                .measurementTime(TimeValue.milliseconds(duration(seconds).toMillis()))
                .addProfiler(LatencyProfiler.class);
    }
}
