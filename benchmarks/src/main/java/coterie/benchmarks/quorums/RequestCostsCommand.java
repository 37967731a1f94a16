package coterie.benchmarks.quorums;

import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.harness.TableOptions;
import coterie.replication.api.Quorum;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.runner.RunnerException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code ./coterie bench prices} command, which measures the cost of each setting of N, R and
 * W.
 */
@Command(
        name = "prices",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Measures the cost of each N, R and W for reads and writes of 1 KiB: throughput with"
                    + " many clients, then latency with few. The clusters run in this process, with"
                    + " real sockets and disks.",
            "Without --nodes, --links, --faults, --durability and --quorums it measures a"
                    + " representative selection. With any of them it measures all combinations of the"
                    + " given values.",
            "Clients use every node except a slow or dead one. The cost of a read depends only on N"
                    + " and R, and that of a write on N and W, so each pair is measured once. Figures"
                    + " are medians of the runs, and latencies include failed requests."
        },
        footer = "coterie bench prices --short")
public final class RequestCostsCommand extends BenchmarkCommand {
    private static final Duration SHORT_DURATION = Duration.ofMillis(300);
    private static final Duration SHORT_WARMUP = Duration.ofMillis(100);
    private static final Duration SHORT_JIT_WARMUP = Duration.ofSeconds(10);
    private static final Duration JIT_WARMUP = Duration.ofSeconds(40);
    private static final Duration WARMUP = Duration.ofMillis(500);

    @Option(names = "--short", description = "Measure fewer links, for 300 ms each.")
    private boolean isShort;

    @Option(
            names = "--seconds",
            paramLabel = "SECONDS",
            description = "Seconds for each measurement. Default: 2, or 0.3 with --short.")
    private @Nullable Double seconds;

    @Option(
            names = "--runs",
            paramLabel = "COUNT",
            defaultValue = "3",
            description = "Interleaved runs, each with new clusters. Default: ${DEFAULT-VALUE}.")
    private int runs;

    @Option(
            names = "--clients",
            paramLabel = "COUNT",
            defaultValue = "32",
            description = "Clients for measuring throughput. Default: ${DEFAULT-VALUE}.")
    private int clients;

    @Option(
            names = "--few-clients",
            paramLabel = "COUNT",
            defaultValue = "4",
            description = "Clients for measuring latency. Default: ${DEFAULT-VALUE}.")
    private int latencyClients;

    @Option(
            names = "--nodes",
            paramLabel = "3|5",
            split = ",",
            description = "How many nodes the clusters have. Default: 3.")
    private List<Integer> nodes = List.of();

    @Option(
            names = "--links",
            paramLabel = "NAME",
            split = ",",
            description =
                    "Delays between nodes: none, lnkd-ssd, lnkd-disk, ymmr or wan (Bailis et al.,"
                            + " 2012, table 3). Default: none.")
    private List<String> links = List.of();

    @Option(
            names = "--faults",
            paramLabel = "NAME",
            split = ",",
            description = "The state of one replica: quiet, slow (10 ms) or dead. Default: quiet.")
    private List<String> faults = List.of();

    @Option(
            names = "--durability",
            paramLabel = "sync|async",
            split = ",",
            description = "sync or async. Default: sync.")
    private List<String> durability = List.of();

    @Option(
            names = "--quorums",
            paramLabel = "strict|sloppy|local",
            split = ",",
            description = "strict, sloppy or local. Default: strict.")
    private List<String> quorums = List.of();

    @Mixin private final TableOptions tables = new TableOptions();

    /** Called by picocli. */
    public RequestCostsCommand() {}

    @Override
    protected int run() throws RunnerException, IOException, InterruptedException {
        if (runs < 1 || clients < 1 || latencyClients < 1 || (seconds != null && seconds <= 0)) {
            throw new IllegalArgumentException("--runs, --clients and --seconds must be above 0");
        }
        List<CostBenchmarkRunner.Section> sections = sections();
        Map<CostCase, Runs<RequestCost>> costs =
                new CostBenchmarkRunner(runSettings(), new ProgressPrinter(err()))
                        .measure(sections);
        CostTable table = new CostTable(sections, costs);
        CostCharts charts = new CostCharts(sections, costs);
        tables.write("prices", table::markdown, table::csv, charts.all());
        return 0;
    }

    private CostBenchmarkRunner.RunSettings runSettings() {
        Duration defaultValue = isShort ? SHORT_DURATION : Duration.ofSeconds(2);
        return new CostBenchmarkRunner.RunSettings(
                runs,
                clients,
                latencyClients,
                seconds == null ? defaultValue : Duration.ofNanos((long) (seconds * 1e9)),
                isShort ? SHORT_WARMUP : WARMUP,
                isShort ? SHORT_JIT_WARMUP : JIT_WARMUP);
    }

    private List<CostBenchmarkRunner.Section> sections() {
        boolean hasSelection =
                !(nodes.isEmpty()
                        && links.isEmpty()
                        && faults.isEmpty()
                        && durability.isEmpty()
                        && quorums.isEmpty());
        return hasSelection ? combinations() : DefaultCostSections.of(isShort);
    }

    private List<CostBenchmarkRunner.Section> combinations() {
        List<CostBenchmarkRunner.Section> sections = new ArrayList<>();
        for (int count : nodes.isEmpty() ? List.of(3) : nodes) {
            if (QuorumSetting.COST_TABLE_SETTINGS.stream()
                    .noneMatch(setting -> setting.isMeasuredOn(count))) {
                throw new IllegalArgumentException("--nodes '" + count + "' is neither 3 nor 5");
            }
            for (String link : orElse(links, "none")) {
                for (String fault : orElse(faults, "quiet")) {
                    for (String synced : orElse(durability, "sync")) {
                        ClusterSetup setup =
                                new ClusterSetup(
                                        count,
                                        LatencyProfile.fromLabel(link),
                                        parseEnum(List.of(NodeCondition.values()), fault),
                                        isSynced(synced));
                        for (String quorum : orElse(quorums, "strict")) {
                            sections.add(
                                    new CostBenchmarkRunner.Section(
                                            setup,
                                            parseEnum(
                                                    List.of(
                                                            Quorum.Kind.STRICT,
                                                            Quorum.Kind.SLOPPY,
                                                            Quorum.Kind.LOCAL),
                                                    quorum)));
                        }
                    }
                }
            }
        }
        return sections;
    }

    private static List<String> orElse(List<String> values, String defaultValue) {
        return values.isEmpty() ? List.of(defaultValue) : values;
    }

    private static boolean isSynced(String durability) {
        return switch (durability) {
            case "sync" -> true;
            case "async" -> false;
            default ->
                    throw new IllegalArgumentException(
                            "'" + durability + "' is neither sync nor async");
        };
    }

    private static <E extends Enum<E>> E parseEnum(List<E> choices, String name) {
        for (E choice : choices) {
            if (choice.name().toLowerCase(Locale.ROOT).equals(name)) {
                return choice;
            }
        }
        throw new IllegalArgumentException(
                "'%s' is not one of %s"
                        .formatted(name, choices.toString().toLowerCase(Locale.ROOT)));
    }
}
