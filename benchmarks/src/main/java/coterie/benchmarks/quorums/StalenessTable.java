package coterie.benchmarks.quorums;

import static coterie.benchmarks.harness.Formats.format;
import static coterie.benchmarks.harness.Formats.number;

import coterie.advice.WarsModel;
import coterie.benchmarks.harness.ResultTable;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Measured and predicted stale reads, as Markdown tables and CSV. */
final class StalenessTable {
    /** The share of reads that must be fresh: the paper's t-visibility at 99.9 %. */
    private static final double VISIBLE = .999;

    /** One point of a series, with the predictions of both models for that series. */
    @SuppressWarnings("ArrayRecordComponent") // rows are never compared
    private record Row(
            ClusterSetup shape,
            StalenessResult.Series series,
            StalenessResult.Point point,
            double @Nullable [] remote,
            double @Nullable [] coordinated) {}

    private final List<StalenessResult> results;
    private final long seed;

    StalenessTable(List<StalenessResult> results, long seed) {
        this.results = List.copyOf(results);
        this.seed = seed;
    }

    /** Prints a table for each kind of link, with a row for the first point of each series. */
    void markdown(PrintWriter out) {
        ResultTable<Row> table =
                new ResultTable<Row>()
                        .column("N,R,W", row -> row.series().choice())
                        .column("reads", "%,d", row -> row.point().reads())
                        .column("stale right after the write (95 %)", row -> stale(row.point()))
                        .column("PBS", row -> share(row.remote()))
                        .column("coordinated", row -> share(row.coordinated()))
                        .column("99.9 % fresh from, ms", row -> from(row.series()))
                        .column("PBS", row -> visible(row.remote()))
                        .column("coordinated", row -> visible(row.coordinated()));
        for (StalenessResult result : results) {
            ClusterSetup shape = result.shape();
            out.printf("%n**%s**%n%n", shape);
            out.printf("- link, writes: %s%n", shape.links().writes());
            out.printf("- link, all else: %s%n", shape.links().others());
            out.println("- one way, measured, p50 and p99.9 in ms: " + oneWay(result.times()));
            out.println();
            table.markdown(
                    result.series().stream().map(one -> rows(result, one).getFirst()).toList(),
                    out);
        }
    }

    /** Prints a line for each choice and time. */
    void csv(PrintWriter out) {
        List<Row> rows = new ArrayList<>();
        results.forEach(result -> result.series().forEach(one -> rows.addAll(rows(result, one))));
        new ResultTable<Row>()
                .column("nodes", row -> row.shape().nodes())
                .column("links", row -> row.shape().links().label())
                .column("durability", row -> row.shape().durability())
                .column("n", row -> row.series().choice().n())
                .column("r", row -> row.series().choice().r())
                .column("w", row -> row.series().choice().w())
                .column("later_ms", "%.2f", row -> row.point().laterMillis())
                .column("reads", row -> row.point().reads())
                .column("stale", row -> row.point().stale())
                .column("stale_share", "%.5f", row -> row.point().staleShare())
                .column("pbs_stale_share", "%.5f", row -> staleShare(row.remote(), row))
                .column(
                        "coordinated_stale_share",
                        "%.5f",
                        row -> staleShare(row.coordinated(), row))
                .csv(rows, out);
    }

    private List<Row> rows(StalenessResult result, StalenessResult.Series series) {
        double[] remote = result.predicted(WarsModel.Model.REMOTE, series.choice(), seed);
        double[] coordinated = result.predicted(WarsModel.Model.COORDINATED, series.choice(), seed);
        return series.points().stream()
                .map(point -> new Row(result.shape(), series, point, remote, coordinated))
                .toList();
    }

    private static String stale(StalenessResult.Point point) {
        double[] bounds = point.confidence();
        return format(
                "%.1f %% (%.1f–%.1f)", 100 * point.staleShare(), 100 * bounds[0], 100 * bounds[1]);
    }

    private static String from(StalenessResult.Series series) {
        double from = series.visibleFrom(VISIBLE);
        double last = series.points().getLast().laterMillis();
        return Double.isNaN(from) ? "> " + millis(last) : millis(from);
    }

    private static String share(double @Nullable [] freshFrom) {
        return freshFrom == null
                ? "–"
                : format("%.1f %%", 100 * WarsModel.staleShare(freshFrom, 0));
    }

    private static String visible(double @Nullable [] freshFrom) {
        return freshFrom == null
                ? "–"
                : millis(Math.max(0, WarsModel.quantile(freshFrom, VISIBLE)));
    }

    private static double staleShare(double @Nullable [] freshFrom, Row row) {
        return freshFrom == null
                ? Double.NaN
                : WarsModel.staleShare(freshFrom, row.point().laterMillis());
    }

    private static String oneWay(WarsSamples times) {
        return "W %s, A %s, R %s, S %s, local %s"
                .formatted(
                        ends(times.w()),
                        ends(times.a()),
                        ends(times.r()),
                        ends(times.s()),
                        ends(times.local()));
    }

    private static String ends(double[] sorted) {
        return millis(WarsModel.quantile(sorted, .5))
                + "–"
                + millis(WarsModel.quantile(sorted, .999));
    }

    private static String millis(double millis) {
        return number(millis < 10 ? "%.2f" : "%.1f", millis, "–");
    }
}
