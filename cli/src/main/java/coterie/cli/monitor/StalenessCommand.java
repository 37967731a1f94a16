package coterie.cli.monitor;

import coterie.advice.Staleness;
import coterie.cli.options.DocumentCommand;
import coterie.cli.output.StandardOutput;
import coterie.cli.output.TextTable;
import coterie.cluster.status.ReadCheckCount;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

@Command(
        name = "staleness",
        description = {
            "Prints how many recent reads were stale.",
            "The nodes compare a sample of the reads with all primaries. A trial shows what the"
                    + " same reads would have returned with another R."
        },
        footer = "coterie staleness",
        mixinStandardHelpOptions = true)
public final class StalenessCommand extends DocumentCommand<Staleness> {

    private static final long MAX_AGE_IN_MILLIS = 10_000;

    public StalenessCommand() {
        super("/v1/cluster/staleness", Staleness.class);
    }

    @Override
    public void print(Staleness staleness, StandardOutput console) {
        List<String> percents =
                staleness.checkPercents().stream().map(percent -> percent + "%").toList();
        console.line(
                "last %s minutes, %s of reads"
                        .formatted(staleness.minutes(), String.join(" or ", percents)));
        if (staleness.rows().isEmpty()) {
            console.line("no read has been checked; reads.check-percent sets the share");
        } else {
            new TextTable<>(staleness.rows())
                    .column("BUCKET", row -> isOther(row) ? "(other)" : row.bucket())
                    .column("W", unlessOther(Staleness.Row::w))
                    .column(
                            "R",
                            unlessOther(row -> row.r() + (row.trial() ? " (trial)" : " (as sent)")))
                    .column("CHECKED", Staleness.Row::checked)
                    .column("STALE", Staleness.Row::stale)
                    .column("UNKNOWN", Staleness.Row::unknown)
                    .column("AT MOST", row -> Figures.plain(row.atMostPercent()) + "%")
                    .column("OLDEST MISSED WRITE", row -> age(row.oldestMissedMillis()))
                    .lines()
                    .forEach(console::line);
        }
        if (staleness.checkPercents().stream().anyMatch(percent -> percent < 100)
                && staleness.rows().stream().anyMatch(row -> row.estimate() != null)) {
            console.line("light traffic is checked more often; AT MOST allows for that");
        }
        note(
                console,
                "unknown, because enough nodes to acknowledge a write were silent",
                named(staleness, Staleness.Estimate::silentQuorum));
        note(
                console,
                "unknown, because a primary of a sloppy bucket was silent",
                named(staleness, Staleness.Estimate::silentPrimary));
        note(
                console,
                "unknown, because callers write with a weaker quorum than the bucket's",
                named(staleness, Staleness.Estimate::weakerWrite));
        note(
                console,
                "further reads needed to show 99% fresh",
                named(staleness, Staleness.Estimate::readsNeeded));
        note(console, "not reporting, because they are down", staleness.notReporting());
        note(console, "not checked while their n or w changes", staleness.paused());
        note(console, "counted since their n or w has changed", staleness.restarted());
        if (staleness.regional()) {
            console.line(
                    "sloppy and local reads are compared only with the primaries of their region");
        }
    }

    /** Names the rows in which the figure is not 0, each with that figure. */
    private static List<String> named(
            Staleness staleness, ToLongFunction<Staleness.Estimate> figure) {
        List<String> names = new ArrayList<>();
        for (Staleness.Row row : staleness.rows()) {
            Staleness.Estimate estimate = row.estimate();
            if (estimate != null && figure.applyAsLong(estimate) > 0) {
                names.add(
                        figure.applyAsLong(estimate)
                                + " in "
                                + (isOther(row)
                                        ? "(other)"
                                        : "%s with R = %s%s"
                                                .formatted(
                                                        row.bucket(),
                                                        row.r(),
                                                        row.trial() ? " (trial)" : "")));
            }
        }
        return names;
    }

    private static boolean isOther(Staleness.Row row) {
        return row.bucket().equals(ReadCheckCount.Setting.OTHER.bucket());
    }

    private static Function<Staleness.Row, @Nullable Object> unlessOther(
            Function<Staleness.Row, Object> cell) {
        return row -> isOther(row) ? null : cell.apply(row);
    }

    private static @Nullable String age(@Nullable Long millis) {
        if (millis == null) {
            return null;
        }
        return millis < MAX_AGE_IN_MILLIS ? millis + " ms" : millis / 1_000 + " s";
    }

    private static void note(StandardOutput console, String text, List<String> names) {
        if (!names.isEmpty()) {
            console.line(text + ": " + String.join(", ", names));
        }
    }
}
