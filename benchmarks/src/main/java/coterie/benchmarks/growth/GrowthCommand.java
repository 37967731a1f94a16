package coterie.benchmarks.growth;

import coterie.benchmarks.prices.TableOptions;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code ./coterie bench growth}. */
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
public final class GrowthCommand implements Callable<Integer> {
    private static final double MILLIS_PER_SECOND = 1e3;
    private static final double WARMUP_SHARE = 0.4;

    @Spec private @Nullable CommandSpec spec;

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

    @Option(
            names = "--launcher",
            split = ",",
            paramLabel = "WORD",
            defaultValue = "./coterie",
            description = "The command that runs Coterie, with commas between its words.")
    private List<String> launcher = List.of();

    @Mixin private final TableOptions tables = new TableOptions();

    /** Made by the command line. */
    public GrowthCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        CommandSpec command = Objects.requireNonNull(spec);
        PrintWriter err = command.commandLine().getErr();
        try {
            Map<Growth.Case, Cost> costs = new LinkedHashMap<>();
            List<String> failed = measure(new Growth(extent(), launcher, err), costs, err);
            if (costs.isEmpty()) {
                return 1;
            }
            GrowthTable table = new GrowthTable(costs, failed);
            tables.write("growth", command, table::markdown, table::csv, GrowthCharts.of(costs));
            return failed.isEmpty() ? 0 : 1;
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command.commandLine(), e.getMessage(), e);
        }
    }

    /** Goes on with the next axis where a cluster of one fails, and says what is missing. */
    private List<String> measure(Growth growth, Map<Growth.Case, Cost> costs, PrintWriter err)
            throws InterruptedException {
        List<String> failed = new ArrayList<>();
        for (Axis axis : axes()) {
            try {
                costs.putAll(
                        growth.measure(axis, values.isEmpty() ? axis.values(isShort) : values));
            } catch (IOException e) {
                err.printf("%s: the cluster failed: %s%n", axis.label(), e.getMessage());
                err.flush();
                failed.add(axis.label());
            }
        }
        return failed;
    }

    private Growth.Extent extent() {
        Double given = seconds;
        double measured = given == null ? (isShort ? 0.5 : 1.5) : given;
        if (runs < 1 || clients < 1 || measured <= 0) {
            throw new IllegalArgumentException("--runs, --clients and --seconds must be above 0");
        }
        return new Growth.Extent(
                runs, clients, duration(WARMUP_SHARE * measured), duration(measured));
    }

    private List<Axis> axes() {
        List<Axis> axes =
                only.isEmpty()
                        ? List.of(Axis.values())
                        : only.stream().map(GrowthCommand::axis).toList();
        if (!values.isEmpty() && axes.size() != 1) {
            throw new IllegalArgumentException("--values needs one axis, chosen by --only");
        }
        return axes;
    }

    private static Axis axis(String label) {
        try {
            return Axis.valueOf(label.toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "--only '" + label + "' is not one of keys, siblings, bytes, nodes, partitions",
                    e);
        }
    }

    private static Duration duration(double seconds) {
        return Duration.ofMillis(Math.round(seconds * MILLIS_PER_SECOND));
    }
}
