package coterie.benchmarks;

import coterie.benchmarks.endtoend.EndToEndCommand;
import coterie.benchmarks.endtoend.StoreComparisonCommand;
import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.TableOptions;
import coterie.benchmarks.load.ClusterOptions;
import coterie.benchmarks.load.LoadBenchmark;
import coterie.benchmarks.load.LoadPlan;
import coterie.benchmarks.load.LoadPlanOptions;
import coterie.benchmarks.load.LoadReport;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.RunResult;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.load.VariantOptions;
import coterie.benchmarks.load.workload.ClientContexts;
import coterie.benchmarks.load.workload.Variant;
import coterie.benchmarks.quorums.QuorumsCommand;
import coterie.cli.command.Subcommand;
import coterie.cli.command.ToolCommands;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code ./coterie bench} command, which runs a load test and is the parent of the other
 * benchmarks.
 */
@Command(
        name = "bench",
        subcommands = {
            QuorumsCommand.class,
            EndToEndCommand.class,
            StoreComparisonCommand.class,
            ProtocolsCommand.class
        },
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            ToolCommands.BENCH_SUMMARY,
            "Latencies are those of successful requests. A read may return siblings. A 404 is a"
                    + " failure unless --no-load is given, and so is any other response except 2xx."
                    + " 'server µs' is the CPU time of all nodes per successful operation, and 'client"
                    + " µs' that of the load generator."
        },
        footer = "coterie bench --dev --seconds 5")
public final class BenchCommand extends BenchmarkCommand implements Subcommand {
    /** Matches the number of default addresses of {@code --url}. */
    private static final int DEV_NODES = 3;

    @Mixin private final ClusterOptions clusterOptions = new ClusterOptions();

    @Mixin private final VariantOptions variantOptions = new VariantOptions();

    @Mixin private final LoadPlanOptions planOptions = new LoadPlanOptions();

    @Option(
            names = "--load",
            negatable = true,
            defaultValue = "true",
            fallbackValue = "true",
            description =
                    "First write every key that has no value of the right length (the default);"
                            + " --no-load skips this.")
    private boolean shouldPreload;

    @Option(
            names = "--dev",
            description =
                    "Start and measure a ./coterie dev cluster; its usual ports must be free.")
    private boolean dev;

    @Option(
            names = "--launcher",
            split = ",",
            paramLabel = "WORD",
            defaultValue = "./coterie",
            description = "The command that runs Coterie for --dev, with commas between its words.")
    private List<String> launcher = List.of();

    @Option(
            names = "--name",
            paramLabel = "NAME",
            defaultValue = "load",
            description = "The base name of the files in --output. Default: ${DEFAULT-VALUE}.")
    private String name = "load";

    @Option(
            names = "--requests",
            hidden = true,
            description = "End a run early once each client has sent this many requests.")
    private long requestsPerClient = Long.MAX_VALUE;

    @Mixin private final TableOptions tables = new TableOptions();

    @Option(
            names = "--format",
            defaultValue = "table",
            description = "${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private LoadReport.Format format = LoadReport.Format.table;

    /** Called by picocli. */
    public BenchCommand() {}

    @Override
    protected int run() throws InterruptedException {
        ProgressPrinter progress = new ProgressPrinter(err());
        try {
            LoadPlan plan = planOptions.plan();
            List<RunResult> results =
                    dev ? measureDevCluster(plan, progress) : measure(plan, progress);
            if (results.isEmpty()) {
                return 1;
            }
            LoadReport report = new LoadReport(plan, results);
            if (tables.hasOutputDirectory()) {
                tables.write(name, report::markdown, report::csv, report.charts());
            } else {
                report.print(format, out());
            }
            return 0;
        } catch (IOException e) {
            return fail("unreachable: " + e.getMessage());
        }
    }

    private List<RunResult> measureDevCluster(LoadPlan plan, ProgressPrinter progress)
            throws IOException, InterruptedException {
        try (ProcessCluster cluster = new ProcessCluster(launcher)) {
            cluster.startDev(DEV_NODES, ClusterOptions.FIRST_PORT);
            return measure(plan, progress);
        }
    }

    /** Returns an empty list if some keys could not be loaded. */
    private List<RunResult> measure(LoadPlan plan, ProgressPrinter progress)
            throws IOException, InterruptedException {
        List<Variant> variants = variantOptions.variants();
        LoadBenchmark bench = new LoadBenchmark(plan, progress);
        List<LoadBenchmark.Trial> trials = new ArrayList<>();
        SystemUnderTest cluster = clusterOptions.cluster(plan.bucket(), plan.keys());
        Map<Boolean, ClientContexts> contextsByKeySpace = new HashMap<>();
        for (Variant variant : variants) {
            boolean isStrong = variant.quorums().isStrong();
            boolean isNewKeySpace = !contextsByKeySpace.containsKey(isStrong);
            ClientContexts contexts =
                    contextsByKeySpace.computeIfAbsent(isStrong, _ -> newContexts(plan));
            trials.add(new LoadBenchmark.Trial(variant, cluster, contexts));
            if (shouldPreload && isNewKeySpace && !bench.preload(trials.getLast())) {
                progress.println("some keys could not be loaded");
                return List.of();
            }
        }
        return bench.measure(trials, requestsPerClient);
    }

    private static ClientContexts newContexts(LoadPlan plan) {
        return new ClientContexts(plan.keys(), plan.contextsPerClient());
    }
}
