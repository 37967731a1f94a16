package coterie.cli.monitor;

import coterie.cli.api.ApiClient;
import coterie.cli.output.TextTable;
import coterie.console.Usage;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The tables of {@code top} that show buckets, keys and slowed callers. */
final class UsageText {
    private static final double KIB = 1024;

    private record CountId(String node, long serial) {}

    /** A row, and its increase in one second. */
    private record Rates<T>(T row, double requests, double failures, double bytes, double micros) {
        double meanMillis() {
            return requests == 0 ? 0 : micros / requests / 1e3;
        }
    }

    private UsageText() {}

    static Usage fetch(ApiClient api) {
        return api.get("/v1/cluster/usage").as(Usage.class);
    }

    /** A busy node reuses its report for up to five seconds, which would look like no load. */
    static boolean repeatsAReport(Usage earlier, Usage current) {
        return current.nodes().stream().anyMatch(earlier.nodes()::contains);
    }

    /**
     * The busiest rows, and all with a lowered quorum.
     *
     * @param width of the terminal, or empty to print all names in full
     */
    static List<String> buckets(Usage earlier, Usage current, int maxRows, OptionalInt width) {
        if (current.rows().isEmpty()) {
            return List.of("no request has been counted");
        }
        List<Rates<Usage.Row>> all =
                rates(earlier, current, Usage::rows, Usage.Row::counts)
                        .sorted(
                                Comparator.<Rates<Usage.Row>>comparingDouble(Rates::requests)
                                        .reversed())
                        .toList();
        List<Rates<Usage.Row>> shown =
                IntStream.range(0, all.size())
                        .filter(i -> i < maxRows || all.get(i).row.lowered())
                        .mapToObj(all::get)
                        .toList();
        TextTable<Rates<Usage.Row>> table =
                new TextTable<>(shown)
                        .nameColumn(
                                "BUCKET", rates -> bucket(rates.row.space(), rates.row.bucket()))
                        .nameColumn(
                                "CALLER",
                                rates -> Objects.requireNonNullElse(rates.row.caller(), "(others)"))
                        .column("KIND", rates -> rates.row.kind().label())
                        .column(
                                "QUORUM",
                                rates ->
                                        rates.row.lowered()
                                                ? rates.row.describeQuorum() + "*"
                                                : rates.row.describeQuorum())
                        .numberColumn("PER S", rates -> format(rates.requests))
                        .numberColumn("FAILED/S", rates -> format(rates.failures))
                        .numberColumn("KIB/S", rates -> format(rates.bytes / KIB))
                        .numberColumn("MEAN MS", UsageText::meanMillis)
                        .numberColumn("TOTAL", rates -> rates.row.requests());
        List<String> lines = new ArrayList<>(fit(table, width));
        addOmitted(lines, all.size() - shown.size());
        if (shown.stream().anyMatch(rates -> rates.row.lowered())) {
            lines.add("* weaker than the bucket's n, w or quorum: reads can miss these writes");
        }
        if (shown.stream().anyMatch(rates -> rates.row.space() == Space.OTHER)) {
            lines.add("(other): rejected with 429 before the bucket was known, or rarely used");
        }
        return List.copyOf(lines);
    }

    /** Who is being slowed, worst first, after an empty line. Returns no lines if nobody is. */
    static List<String> slowed(Usage earlier, Usage current, int maxRows, OptionalInt width) {
        List<Rates<Usage.Slowed>> all =
                rates(earlier, current, Usage::slowed, Usage.Slowed::counts)
                        .filter(rates ->
                                rates.failures > 0 || rates.row.waiting() > 0 || rates.micros > 0)
                        .sorted(
                                Comparator.<Rates<Usage.Slowed>>comparingDouble(Rates::failures)
                                        .thenComparingInt(rates -> rates.row.waiting())
                                        .thenComparingDouble(Rates::meanMillis)
                                        .reversed())
                        .toList();
        if (all.isEmpty()) {
            return List.of();
        }
        TextTable<Rates<Usage.Slowed>> table =
                new TextTable<>(all.stream().limit(maxRows).toList())
                        .nameColumn(
                                "SLOWED CALLER",
                                rates -> Objects.requireNonNullElse(rates.row.caller(), "(others)"))
                        .nameColumn("BUCKET", rates -> rates.row.bucket())
                        .numberColumn("WAITING", rates -> rates.row.waiting())
                        .numberColumn(
                                "MEAN WAIT MS",
                                rates -> rates.requests == 0 ? null : format(rates.meanMillis()))
                        .numberColumn("REJECTED/S", rates -> format(rates.failures));
        List<String> lines = new ArrayList<>(List.of(""));
        lines.addAll(fit(table, width));
        addOmitted(lines, all.size() - maxRows);
        return List.copyOf(lines);
    }

    /** A node counts only if the same run of it has sent both reports. */
    private static <T> Stream<Rates<T>> rates(
            Usage earlier,
            Usage current,
            Function<Usage, List<T>> rows,
            Function<T, List<Usage.Count>> counts) {
        Map<String, Double> seconds = new HashMap<>();
        for (Usage.Node now : current.nodes()) {
            for (Usage.Node then : earlier.nodes()) {
                if (now.id().equals(then.id())
                        && now.startedMillis() == then.startedMillis()
                        && now.uptimeMillis() > then.uptimeMillis()) {
                    seconds.put(now.id(), (now.uptimeMillis() - then.uptimeMillis()) / 1e3);
                }
            }
        }
        Map<CountId, Usage.Count> before = new HashMap<>();
        for (T row : rows.apply(earlier)) {
            counts.apply(row)
                    .forEach(count -> before.put(new CountId(count.node(), count.serial()), count));
        }
        return rows.apply(current).stream()
                .map(row -> rates(row, counts.apply(row), before, seconds));
    }

    private static <T> Rates<T> rates(
            T row,
            List<Usage.Count> counts,
            Map<CountId, Usage.Count> before,
            Map<String, Double> seconds) {
        Rates<T> sum = new Rates<>(row, 0, 0, 0, 0);
        for (Usage.Count now : counts) {
            Double interval = seconds.get(now.node());
            if (interval != null) {
                Usage.Count then =
                        before.getOrDefault(
                                new CountId(now.node(), now.serial()),
                                new Usage.Count("", 0, 0, 0, 0, 0));
                sum =
                        new Rates<>(
                                row,
                                sum.requests + (now.requests() - then.requests()) / interval,
                                sum.failures + (now.failures() - then.failures()) / interval,
                                sum.bytes + (now.bytes() - then.bytes()) / interval,
                                sum.micros + (now.micros() - then.micros()) / interval);
            }
        }
        return sum;
    }

    private static @Nullable String meanMillis(Rates<Usage.Row> rates) {
        return (rates.requests == 0 || rates.row.kind() == Kind.WAIT)
                ? null
                : format(rates.meanMillis());
    }

    static List<String> keys(Usage usage, int maxRows, OptionalInt width) {
        if (usage.keys().isEmpty()) {
            return List.of("no key stands out in the last 60 s");
        }
        List<Usage.HotKey> shown = usage.keys().stream().limit(maxRows).toList();
        List<String> lines = new ArrayList<>(List.of("last 60 s, estimated"));
        TextTable<Usage.HotKey> table =
                new TextTable<>(shown)
                        .nameColumn(
                                "BUCKET",
                                key ->
                                        key.space() == Space.STRONG
                                                ? key.bucket() + " (strong)"
                                                : bucket(key.space(), key.bucket()))
                        .nameColumn("KEY", Usage.HotKey::key)
                        .numberColumn("READS/S", key -> format(key.readsPerSecond()))
                        .numberColumn("WRITES/S", key -> format(key.writesPerSecond()))
                        .numberColumn("SHARE", key -> format(key.sharePercent()) + "%")
                        .numberColumn(
                                "MEAN KIB",
                                key -> key.meanBytes() == 0 ? null : format(key.meanBytes() / KIB))
                        .numberColumn(
                                "SIBLINGS", key -> key.siblings() == 0 ? null : key.siblings())
                        .column("REPLICAS", key -> String.join(" ", key.replicas()));
        lines.addAll(fit(table, width));
        addOmitted(lines, usage.keys().size() - shown.size());
        return List.copyOf(lines);
    }

    private static List<String> fit(TextTable<?> table, OptionalInt width) {
        if (width.isEmpty()) {
            return table.lines();
        }
        List<String> lines = new ArrayList<>(table.linesWithin(width.getAsInt()));
        if (table.isShortenedWithin(width.getAsInt())) {
            lines.add("long names are shortened; '| cat' shows them in full");
        }
        return lines;
    }

    private static void addOmitted(List<String> lines, int count) {
        if (count > 0) {
            lines.add("and " + count + " more; --rows shows them");
        }
    }

    private static String bucket(Space space, @Nullable String name) {
        return switch (space) {
            case ORDINARY, STRONG -> String.valueOf(name);
            case TABLE -> name == null ? "(unknown table)" : name + " (table)";
            case LOCK -> "(locks)";
            case OTHER -> "(other)";
        };
    }

    /**
     * Two significant digits, because the figures are estimates or change from moment to moment.
     */
    private static String format(double value) {
        return BigDecimal.valueOf(value)
                .round(new MathContext(2))
                .stripTrailingZeros()
                .toPlainString();
    }

    /** A sentence for each caller that has lowered the quorum of this bucket, or of any. */
    static List<String> loweredQuorums(Usage usage, @Nullable String bucket) {
        return usage.rows().stream()
                .filter(row -> row.lowered() && (bucket == null || bucket.equals(row.bucket())))
                .map(row ->
                        ("%s has written to '%s' with a weaker quorum than the bucket's (%s; total: %s),"
                                        + " so reads can miss these writes whatever you set; see top --buckets")
                                .formatted(
                                        row.caller() == null
                                                ? "another caller"
                                                : "'" + row.caller() + "'",
                                        row.bucket(),
                                        row.describeQuorum(),
                                        row.requests()))
                .toList();
    }
}
