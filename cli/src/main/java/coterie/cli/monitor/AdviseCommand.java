package coterie.cli.monitor;

import static coterie.cli.monitor.OutageOptions.parameter;

import coterie.advice.Advice;
import coterie.advice.Comparison;
import coterie.advice.Staleness;
import coterie.cli.api.ApiClient;
import coterie.cli.api.RequestException;
import coterie.cli.options.DocumentCommand;
import coterie.cli.output.StandardOutput;
import coterie.cli.output.TextTable;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "advise",
        description = {
            "Compares staleness, latency and availability for each R and W.",
            "It uses requests that the cluster has sampled, and recommends the fastest setting that is fresh enough"
                    + " and tolerates as many failures as the default R and W."
                    + " It ends with the current setting beside the recommended one, and names its evidence."
        },
        footer = "coterie advise --bucket prices --fresh 99.5 --reads 95",
        mixinStandardHelpOptions = true)
public final class AdviseCommand extends DocumentCommand<Advice> {

    @Option(
            names = "--bucket",
            paramLabel = "BUCKET",
            description =
                    "advise for this bucket, by the measured staleness of its reads unless --after is given")
    private @Nullable String bucket;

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
            description = "the number of replicas of a key (default: the bucket's, or 3)")
    private @Nullable String n;

    public AdviseCommand() {
        super("/v1/advice", Advice.class);
    }

    @Override
    public Integer call() {
        // Beside the advice, so that a frozen member delays the command only once.
        ApiClient api = client();
        CompletableFuture<List<String>> warnings =
                CompletableFuture.supplyAsync(
                        () -> loweredQuorums(api), Thread::startVirtualThread);
        Integer status = super.call();
        warnings.join().forEach(text -> System.err.println("coterie: warning: " + text));
        return status;
    }

    /** The advice is useful even if this request fails. */
    private List<String> loweredQuorums(ApiClient api) {
        try {
            return UsageText.loweredQuorums(UsageText.fetch(api), bucket);
        } catch (RequestException e) {
            return List.of("the callers' own quorums are unknown: " + e.getMessage());
        }
    }

    @Override
    public String query() {
        return "?"
                + parameter("fresh", fresh)
                + parameter("after", after)
                + parameter("reads", reads)
                + parameter("n", n)
                + parameter("bucket", bucket);
    }

    @Override
    public void print(Advice advice, StandardOutput console) {
        Advice.Setting cheapest = advice.cheapest();
        Advice.Setting recommended = advice.recommended();
        Comparison comparison = advice.comparison();
        if (cheapest == null || recommended == null || comparison == null) {
            console.line(
                    "no advice yet: "
                            + advice.samples()
                            + " writes to several replicas were sampled in the last 15 minutes, and "
                            + advice.samplesNeeded()
                            + " are needed");
            if (advice.notice() != null) {
                console.line(advice.notice());
            }
            return;
        }
        console.line(
                "R=%s W=%s is recommended: ".formatted(recommended.r(), recommended.w())
                        + "it is fresh enough, and tolerates as many failures as the default R and W");
        Advice.Goal goal = advice.wish();
        String percent = Figures.plain(goal.freshPercent());
        String target =
                (bucket != null && after == null)
                        ? "of '%s' fresh, by%s"
                                .formatted(
                                        bucket,
                                        "measured".equals(cheapest.decidedBy())
                                                ? " its checked reads and"
                                                : "")
                        : "fresh %s ms after a write, by".formatted(goal.afterMillis());
        console.line(
                "R=%s W=%s is the cheapest of N=%s with %s %% of the reads %s %s sampled writes"
                                .formatted(
                                        cheapest.r(),
                                        cheapest.w(),
                                        goal.n(),
                                        percent,
                                        target,
                                        advice.samples())
                        + (advice.warning() == null ? "" : "; but " + advice.warning()));
        console.line("");
        notes(advice).forEach(console::line);
        console.line("");
        (bucket == null ? predictions(advice) : measurements(advice))
                .lines()
                .forEach(console::line);
        printComparison(advice, comparison, console);
        console.line("");
        console.line("To apply the recommendation:");
        console.line("  " + advice.command());
    }

    private static void printComparison(
            Advice advice, Comparison comparison, StandardOutput console) {
        console.line("");
        new TextTable<>(comparison.rows())
                .column("", Comparison.Row::label)
                .column("NOW", Comparison.Row::now)
                .column("RECOMMENDED", Comparison.Row::recommended)
                .lines()
                .forEach(console::line);
        console.line("");
        if (advice.notice() != null) {
            console.line(advice.notice());
        }
        comparison.reasons().forEach(console::line);
        if (comparison.applied()) {
            console.line("The bucket already has this setting.");
        }
    }

    private List<String> notes(Advice advice) {
        return List.of(
                "During failures, every read is fresh only if R + W > N and both writes and reads are strict,"
                        + " as in a strict bucket.",
                "STALE %% is predicted for reads %s ms after a write. The samples cannot rule out %s%%."
                        .formatted(
                                advice.wish().afterMillis(),
                                Figures.estimate(100.0 / advice.samples())),
                bucket == null
                        ? "--bucket adds measured staleness, survived failures, and why a setting is passed over."
                        : "STRICT and SLOPPY are the node failures that all reads, and all writes, survive.");
    }

    /** Scripts parse this table, so its columns and numbers must not change. */
    private static TextTable<Advice.Setting> predictions(Advice advice) {
        return new TextTable<>(advice.settings())
                .column("R", Advice.Setting::r)
                .column("W", Advice.Setting::w)
                .column("STALE %", Advice.Setting::stalePercent)
                .column("READ P99 MS", Advice.Setting::readP99Millis)
                .column("WRITE P99 MS", Advice.Setting::writeP99Millis)
                .column(
                        "STALE % AT ONCE: PREDICTED, SAMPLED",
                        AdviseCommand::formatPredictedAndSampled);
    }

    private static TextTable<Advice.Setting> measurements(Advice advice) {
        return new TextTable<>(advice.settings())
                .column("R", Advice.Setting::r)
                .column("W", Advice.Setting::w)
                .column("STALE %", setting -> formatPredicted(setting, advice.samples()))
                .column("READ P99 MS", setting -> Figures.estimate(setting.readP99Millis()))
                .column("WRITE P99 MS", setting -> Figures.estimate(setting.writeP99Millis()))
                .column("MEASURED", setting -> formatMeasured(setting.measured()))
                .column(
                        "STRICT",
                        setting -> setting.survives() == null ? null : setting.survives().strict())
                .column(
                        "SLOPPY",
                        setting -> setting.survives() == null ? null : setting.survives().sloppy())
                .column("PASSED OVER", Advice.Setting::passedOver);
    }

    /** With k samples, a rate below 1/k cannot be ruled out. */
    private static String formatPredicted(Advice.Setting setting, int samples) {
        double resolution = 100.0 / samples;
        return (!setting.overlaps() && setting.stalePercent() < resolution)
                ? "<" + Figures.estimate(resolution)
                : setting.overlaps() ? "0.0" : Figures.estimate(setting.stalePercent());
    }

    private static @Nullable String formatMeasured(Staleness.@Nullable Row row) {
        return row == null
                ? null
                : "at most " + Figures.plain(row.atMostPercent()) + "% of " + row.checked();
    }

    private static String formatPredictedAndSampled(Advice.Setting setting) {
        Advice.StalenessComparison check = setting.check();
        return check == null ? "-" : check.predictedPercent() + ", " + check.sampledPercent();
    }
}
