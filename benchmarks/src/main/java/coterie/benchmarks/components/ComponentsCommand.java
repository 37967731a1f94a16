package coterie.benchmarks.components;

import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.harness.TableOptions;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code ./coterie bench parts} command, which runs the JMH benchmarks of a node's components.
 */
@Command(
        name = "parts",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Runs JMH benchmarks of a node's components, each in its own process: hash, preference"
                    + " list, siblings, codec, Merkle trees, a log decision, a shard's writes and"
                    + " reads, and round trips between nodes and over HTTP.",
            "Figures are per operation, also when operations run concurrently. Bytes are heap"
                    + " allocations by all threads."
        },
        footer = "coterie bench parts --short --only KeyHash")
public final class ComponentsCommand extends BenchmarkCommand {
    private static final String ALL_BENCHMARKS_REGEX =
            "^coterie\\.benchmarks\\.(micro|components)\\.";

    @Option(
            names = "--short",
            description = "Measure and warm up for 300 ms each, instead of 1 s and 2 s.")
    private boolean isShort;

    @Option(
            names = "--only",
            paramLabel = "REGEX",
            description = "Run only benchmarks whose names match, such as KeyHash.")
    private @Nullable String only;

    @Option(
            names = "--runs",
            paramLabel = "COUNT",
            defaultValue = "3",
            description = "Runs of the whole set. Default: ${DEFAULT-VALUE}.")
    private int runs;

    @Option(
            names = "--in-process",
            description = "Do not fork. This is faster, but the benchmarks disturb each other.")
    private boolean inProcess;

    @Mixin private final TableOptions tables = new TableOptions();

    /** Called by picocli. */
    public ComponentsCommand() {}

    @Override
    protected int run() throws RunnerException, IOException, InterruptedException {
        if (runs < 1) {
            throw new IllegalArgumentException("--runs must be at least 1");
        }
        Map<ComponentCase, Runs<ComponentCase.Cost>> costs = new LinkedHashMap<>();
        for (int run = 1; run <= runs; run++) {
            new ProgressPrinter(err()).println("run " + run + " of " + runs);
            for (RunResult result : new Runner(options().build()).run()) {
                costs.computeIfAbsent(ComponentCase.of(result), _ -> new Runs<>())
                        .add(ComponentCase.costPerOperation(result));
            }
        }
        ComponentTable table = new ComponentTable(costs);
        tables.write("parts", table::markdown, table::csv, Map.of());
        return 0;
    }

    private ChainedOptionsBuilder options() {
        TimeValue time = TimeValue.milliseconds(isShort ? 300 : 1000);
        String filter = only;
        return new OptionsBuilder()
                .include(
                        filter == null
                                ? ALL_BENCHMARKS_REGEX
                                : ALL_BENCHMARKS_REGEX + ".*(" + filter + ")")
                .forks(inProcess ? 0 : 1)
                .warmupIterations(isShort ? 1 : 2)
                .warmupTime(time)
                .measurementIterations(1)
                .measurementTime(time)
                .addProfiler(GCProfiler.class)
                .shouldFailOnError(true)
                .verbosity(VerboseMode.SILENT);
    }
}
