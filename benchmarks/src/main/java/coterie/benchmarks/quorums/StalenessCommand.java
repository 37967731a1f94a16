package coterie.benchmarks.quorums;

import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.TableOptions;
import coterie.server.StartException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code ./coterie bench staleness} command, which measures stale reads and compares them with
 * the WARS model.
 */
@Command(
        name = "staleness",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Measures how many reads are stale when R + W is at most N, and for how long, over"
                    + " links with delays. It compares them with the predictions of the WARS model of"
                    + " Probabilistically Bounded Staleness (Bailis et al., 2012).",
            "Each trial writes a new key through one of three nodes and reads it through another"
                    + " one."
        },
        footer = "coterie bench staleness --short --links wan")
public final class StalenessCommand extends BenchmarkCommand {
    private static final double FAST_LINK_MAX_DELAY_MILLIS = 50;
    private static final int SHORT_TRIALS = 500;
    private static final int TRIALS = 3000;
    private static final int NODES = 3;

    @Option(
            names = "--short",
            description = "Run 500 trials instead of 3000, for every second delay.")
    private boolean isShort;

    @Option(
            names = "--trials",
            paramLabel = "COUNT",
            description =
                    "Trials for each setting and each delay between acknowledgement and read.")
    private @Nullable Integer trials;

    @Option(
            names = "--rate",
            paramLabel = "COUNT",
            defaultValue = "1000",
            description = "Trials per second. Default: ${DEFAULT-VALUE}.")
    private int rate;

    @Option(
            names = "--links",
            paramLabel = "NAME",
            split = ",",
            description = "none, lnkd-ssd, lnkd-disk, ymmr, wan. Default: all.")
    private List<String> links = List.of();

    @Option(names = "--async", description = "Do not sync writes before they are acknowledged.")
    private boolean async;

    @Option(
            names = "--seed",
            paramLabel = "NUMBER",
            defaultValue = "1",
            description = "The seed of the predictions. Default: 1.")
    private long seed;

    @Mixin private final TableOptions tables = new TableOptions();

    /** Called by picocli. */
    public StalenessCommand() {}

    @Override
    protected int run() throws StartException, InterruptedException, IOException {
        if (rate < 1 || (trials != null && trials < 1)) {
            throw new IllegalArgumentException("--rate and --trials must be at least 1");
        }
        List<StalenessResult> results = new ArrayList<>();
        for (LatencyProfile latencyProfile : selectedProfiles()) {
            ClusterSetup setup =
                    new ClusterSetup(NODES, latencyProfile, NodeCondition.QUIET, !async);
            new ProgressPrinter(err()).println(setup.toString());
            results.add(new StalenessExperiment(plan(latencyProfile)).run(setup));
        }
        StalenessTable table = new StalenessTable(results, seed);
        StalenessCharts charts = new StalenessCharts(results, seed);
        tables.write("staleness", table::markdown, table::csv, charts.all());
        return 0;
    }

    private List<LatencyProfile> selectedProfiles() {
        return links.isEmpty()
                ? List.of(LatencyProfile.values())
                : links.stream().map(LatencyProfile::fromLabel).toList();
    }

    private StalenessExperiment.Plan plan(LatencyProfile latencyProfile) {
        List<QuorumSetting> settings =
                QuorumSetting.COST_TABLE_SETTINGS.stream()
                        .filter(setting -> !setting.quorumsOverlap())
                        .toList();
        Integer requestedTrials = trials;
        int defaultTrials = isShort ? SHORT_TRIALS : TRIALS;
        return new StalenessExperiment.Plan(
                settings,
                readDelaysMillis(latencyProfile),
                requestedTrials == null ? defaultTrials : requestedTrials,
                rate,
                2 * rate,
                seed);
    }

    /**
     * Returns the delays between a write's acknowledgement and the read, from 0 to well beyond the
     * staleness expected with these links.
     */
    private List<Double> readDelaysMillis(LatencyProfile latencyProfile) {
        double maxMillis =
                switch (latencyProfile) {
                    case NONE, LNKD_SSD -> FAST_LINK_MAX_DELAY_MILLIS;
                    case LNKD_DISK -> 200;
                    case WAN -> 300;
                    case YMMR -> 2000;
                };
        double[] candidates = {
            0, .2, .5, 1, 2, 3, 5, 7.5, 10, 15, 20, 30, 50, 75, 100, 150, 200, 300, 500, 750, 1000,
            1500, 2000
        };
        List<Double> allDelays =
                Arrays.stream(candidates).filter(millis -> millis <= maxMillis).boxed().toList();
        if (!isShort) {
            return allDelays;
        }
        List<Double> everySecondDelay = new ArrayList<>();
        for (int i = 0; i < allDelays.size(); i++) {
            if (i % 2 == 0 || i == allDelays.size() - 1) {
                everySecondDelay.add(allDelays.get(i));
            }
        }
        return everySecondDelay;
    }
}
