package coterie.benchmarks.growth;

import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.LauncherOption;
import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.harness.TableOptions;
import coterie.benchmarks.load.RunResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code ./coterie bench growth} command, which measures request costs as data and cluster
 * grow.
 */
@Command(
        name = "growth",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Measures the CPU time and latency of a request as keys, siblings, value size, nodes or"
                    + " partitions grow. It starts and removes its own clusters.",
            "Everything else stays fixed: 3 nodes, 64 partitions, N = 3, synced values of 100"
                    + " bytes; 100,000 keys when nodes or partitions grow, and 1,000 when siblings or"
                    + " values grow. Each request goes to a replica of its key."
        },
        footer = "coterie bench growth --only keys --short")
public final class GrowthCommand extends BenchmarkCommand {
    private static final double WARMUP_FRACTION = 0.4;

    @Option(names = "--short", description = "Measure fewer points, for 0.5 s each.")
    private boolean isShort;

    @Option(
            names = "--only",
            paramLabel = "AXIS",
            split = ",",
            description = "keys, siblings, bytes, nodes or partitions. Default: all of them.")
    private List<String> only = List.of();

    @Option(
            names = "--values",
            paramLabel = "COUNT",
            split = ",",
            description = "The values to measure on the axis chosen by --only, in ascending order.")
    private List<Integer> values = List.of();

    @Option(
            names = "--seconds",
            paramLabel = "SECONDS",
            description = "Seconds for each measurement. Default: 1.5, or 0.5 with --short.")
    private @Nullable Double seconds;

    @Option(
            names = "--runs",
            paramLabel = "COUNT",
            defaultValue = "3",
            description = "Interleaved. Default: ${DEFAULT-VALUE}.")
    private int runs;

    @Option(
            names = "--clients",
            paramLabel = "COUNT",
            defaultValue = "64",
            description =
                    "Clients for every three nodes, each with one request in flight. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int clients;

    @Mixin private final LauncherOption launcher = new LauncherOption();

    @Mixin private final TableOptions tables = new TableOptions();

    /** Called by picocli. */
    public GrowthCommand() {}

    @Override
    protected int run() throws IOException, InterruptedException {
        ProgressPrinter progress = new ProgressPrinter(err());
        GrowthBenchmark growth = new GrowthBenchmark(runSettings(), launcher.command(), progress);
        Map<GrowthBenchmark.Case, Runs<RunResult>> costs = new LinkedHashMap<>();
        List<String> failedAxes = new ArrayList<>();
        for (GrowthDimension axis : axes()) {
            try {
                costs.putAll(
                        growth.measure(
                                axis, values.isEmpty() ? axis.defaultValues(isShort) : values));
            } catch (IOException e) {
                // The other axes are still measured, and the table says which are missing.
                progress.println(axis.label() + ": the cluster failed: " + e.getMessage());
                failedAxes.add(axis.label());
            }
        }
        if (costs.isEmpty()) {
            return 1;
        }
        GrowthTable table = new GrowthTable(costs, failedAxes);
        tables.write("growth", table::markdown, table::csv, GrowthCharts.of(costs));
        return failedAxes.isEmpty() ? 0 : 1;
    }

    private GrowthBenchmark.RunSettings runSettings() {
        Double requestedSeconds = seconds;
        double runSeconds = requestedSeconds == null ? (isShort ? 0.5 : 1.5) : requestedSeconds;
        if (runs < 1 || clients < 1 || runSeconds <= 0) {
            throw new IllegalArgumentException("--runs, --clients and --seconds must be above 0");
        }
        return new GrowthBenchmark.RunSettings(
                runs, clients, duration(WARMUP_FRACTION * runSeconds), duration(runSeconds));
    }

    private List<GrowthDimension> axes() {
        List<GrowthDimension> axes =
                only.isEmpty()
                        ? List.of(GrowthDimension.values())
                        : only.stream().map(GrowthCommand::axis).toList();
        if (!values.isEmpty() && axes.size() != 1) {
            throw new IllegalArgumentException("--values needs one axis, chosen by --only");
        }
        return axes;
    }

    private static GrowthDimension axis(String label) {
        try {
            return GrowthDimension.valueOf(label.toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "--only '" + label + "' is not one of keys, siblings, bytes, nodes, partitions",
                    e);
        }
    }
}
