package coterie.cli.monitor;

import coterie.advice.Advice;
import coterie.cli.options.DocumentCommand;
import coterie.cli.options.KeyParameters;
import coterie.cli.output.StandardOutput;
import coterie.cli.output.TextTable;
import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "advise",
        description = {
            "Predicts stale reads and p99 latency for each R and W.",
            "It uses writes that the cluster has sampled, and recommends the fastest setting that is fresh enough"
                    + " and tolerates as many failures as the default R and W."
        },
        footer = "coterie advise --fresh 99.5 --after 10ms",
        mixinStandardHelpOptions = true)
public final class AdviseCommand extends DocumentCommand<Advice> {

    @Option(
            names = "--fresh",
            paramLabel = "PERCENT",
            description = "the percentage of reads that must see the latest write (default: 99)")
    private @Nullable String fresh;

    @Option(
            names = "--after",
            paramLabel = "TIME",
            description =
                    "the time between a write's acknowledgement and those reads (default: 0ms)")
    private @Nullable String after;

    @Option(
            names = "--reads",
            paramLabel = "PERCENT",
            description = "the percentage of requests that are reads (default: 50)")
    private @Nullable String reads;

    @Option(
            names = "--n",
            paramLabel = "N",
            description = "the number of replicas of a key (default: 3)")
    private @Nullable String n;

    public AdviseCommand() {
        super("/v1/advice", Advice.class);
    }

    @Override
    public String query() {
        return "?"
                + parameter("fresh", fresh)
                + parameter("after", after)
                + parameter("reads", reads)
                + parameter("n", n);
    }

    private static String parameter(String name, @Nullable String value) {
        return value == null ? "" : name + "=" + KeyParameters.percentEncode(value) + "&";
    }

    @Override
    public void print(Advice advice, StandardOutput console) {
        Advice.Setting cheapest = advice.cheapest();
        if (cheapest == null) {
            console.line(
                    "no advice yet: "
                            + advice.samples()
                            + " writes to several replicas were sampled in the last 15 minutes, and "
                            + advice.samplesNeeded()
                            + " are needed");
            return;
        }
        Advice.Setting recommended = advice.recommended();
        // Nodes of 0.4.0 and earlier recommend nothing.
        if (recommended != null) {
            console.line(
                    "R=%s W=%s is recommended: ".formatted(recommended.r(), recommended.w())
                            + "it is fresh enough, and tolerates as many failures as the default R and W");
        }
        Advice.Goal goal = advice.wish();
        String percent =
                BigDecimal.valueOf(goal.freshPercent()).stripTrailingZeros().toPlainString();
        console.line(
                ("R=%s W=%s is the cheapest of N=%s with %s %% of the reads fresh %s ms after a write,"
                                        + " by %s sampled writes")
                                .formatted(
                                        cheapest.r(),
                                        cheapest.w(),
                                        goal.n(),
                                        percent,
                                        goal.afterMillis(),
                                        advice.samples())
                        + (advice.warning() == null ? "" : "; but " + advice.warning()));
        console.line("");
        new TextTable<>(advice.settings())
                .column("R", Advice.Setting::r)
                .column("W", Advice.Setting::w)
                .column("STALE %", Advice.Setting::stalePercent)
                .column("READ P99 MS", Advice.Setting::readP99Millis)
                .column("WRITE P99 MS", Advice.Setting::writeP99Millis)
                .column(
                        "STALE % AT ONCE: PREDICTED, SAMPLED",
                        AdviseCommand::formatPredictedAndSampled)
                .lines()
                .forEach(console::line);
    }

    private static String formatPredictedAndSampled(Advice.Setting setting) {
        Advice.StalenessComparison check = setting.check();
        return check == null ? "-" : check.predictedPercent() + ", " + check.sampledPercent();
    }
}
