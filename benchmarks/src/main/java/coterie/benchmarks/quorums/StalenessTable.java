package coterie.benchmarks.quorums;

import static coterie.benchmarks.harness.Formats.format;
import static coterie.benchmarks.harness.Formats.formatOrElse;

import coterie.advice.WarsModel;
import coterie.benchmarks.harness.ResultTable;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Measured and predicted stale reads, as Markdown tables and CSV. */
final class StalenessTable {
    /**
     * The share of reads that must be fresh, as in the t-visibility of Probabilistically Bounded
     * Staleness (PBS; Bailis et al., 2012).
     */
    private static final double VISIBILITY_QUANTILE = .999;

    /** One point of a series, with the predictions of both models for that series. */
    @SuppressWarnings("ArrayRecordComponent") // rows are never compared
    private record Row(
            ClusterSetup setup,
            StalenessResult.Series series,
            StalenessResult.Point point,
            double @Nullable [] remotePrediction,
            double @Nullable [] coordinatedPrediction) {}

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
                        .column("N,R,W", row -> row.series().setting())
                        .column("reads", "%,d", row -> row.point().reads())
                        .column(
                                "stale right after the write (95 %)",
                                row -> measuredStalePercent(row.point()))
                        .column("PBS", row -> predictedStalePercent(row.remotePrediction()))
                        .column(
                                "coordinated",
                                row -> predictedStalePercent(row.coordinatedPrediction()))
                        .column("99.9 % fresh from, ms", row -> measuredVisibility(row.series()))
                        .column("PBS", row -> predictedVisibility(row.remotePrediction()))
                        .column(
                                "coordinated",
                                row -> predictedVisibility(row.coordinatedPrediction()));
        for (StalenessResult result : results) {
            ClusterSetup setup = result.setup();
            out.printf("%n**%s**%n%n", setup);
            out.printf("- link delay of writes: %s%n", setup.linkLatency().writeDelays());
            out.printf("- link delay of other messages: %s%n", setup.linkLatency().otherDelays());
            out.println(
                    "- measured one-way latency, p50 and p99.9 in ms: "
                            + oneWayLatencies(result.latencies()));
            out.println();
            table.printMarkdown(
                    result.series().stream()
                            .map(series -> rows(result, series).getFirst())
                            .toList(),
                    out);
        }
    }

    /** Prints a line for each quorum setting and read delay. */
    void csv(PrintWriter out) {
        List<Row> rows = new ArrayList<>();
        results.forEach(
                result -> result.series().forEach(series -> rows.addAll(rows(result, series))));
        new ResultTable<Row>()
                .column("nodes", row -> row.setup().nodes())
                .column("links", row -> row.setup().linkLatency().label())
                .column("durability", row -> row.setup().durability())
                .column("n", row -> row.series().setting().n())
                .column("r", row -> row.series().setting().r())
                .column("w", row -> row.series().setting().w())
                .column("later_ms", "%.2f", row -> row.point().delayMillis())
                .column("reads", row -> row.point().reads())
                .column("stale", row -> row.point().staleReads())
                .column("stale_share", "%.5f", row -> row.point().staleShare())
                .column("pbs_stale_share", "%.5f", row -> staleShare(row.remotePrediction(), row))
                .column(
                        "coordinated_stale_share",
                        "%.5f",
                        row -> staleShare(row.coordinatedPrediction(), row))
                .printCsv(rows, out);
    }

    private List<Row> rows(StalenessResult result, StalenessResult.Series series) {
        double[] remotePrediction =
                result.predictFreshnessDelays(
                        WarsModel.RequestRouting.REMOTE, series.setting(), seed);
        double[] coordinatedPrediction =
                result.predictFreshnessDelays(
                        WarsModel.RequestRouting.COORDINATED, series.setting(), seed);
        return series.points().stream()
                .map(point ->
                        new Row(
                                result.setup(),
                                series,
                                point,
                                remotePrediction,
                                coordinatedPrediction))
                .toList();
    }

    private static String measuredStalePercent(StalenessResult.Point point) {
        double[] bounds = point.confidenceInterval();
        return format(
                "%.1f %% (%.1f–%.1f)", 100 * point.staleShare(), 100 * bounds[0], 100 * bounds[1]);
    }

    private static String measuredVisibility(StalenessResult.Series series) {
        double visibilityMillis = series.visibilityMillis(VISIBILITY_QUANTILE);
        double maxDelayMillis = series.points().getLast().delayMillis();
        return Double.isNaN(visibilityMillis)
                ? "> " + millis(maxDelayMillis)
                : millis(visibilityMillis);
    }

    private static String predictedStalePercent(double @Nullable [] freshnessDelays) {
        return freshnessDelays == null
                ? "–"
                : format("%.1f %%", 100 * WarsModel.staleFraction(freshnessDelays, 0));
    }

    private static String predictedVisibility(double @Nullable [] freshnessDelays) {
        return freshnessDelays == null
                ? "–"
                : millis(Math.max(0, WarsModel.quantile(freshnessDelays, VISIBILITY_QUANTILE)));
    }

    private static double staleShare(double @Nullable [] freshnessDelays, Row row) {
        return freshnessDelays == null
                ? Double.NaN
                : WarsModel.staleFraction(freshnessDelays, row.point().delayMillis());
    }

    private static String oneWayLatencies(WarsSamples latencies) {
        return "W %s, A %s, R %s, S %s, local %s"
                .formatted(
                        medianAndP999(latencies.writeMillis()),
                        medianAndP999(latencies.ackMillis()),
                        medianAndP999(latencies.readMillis()),
                        medianAndP999(latencies.responseMillis()),
                        medianAndP999(latencies.localWriteMillis()));
    }

    private static String medianAndP999(double[] sorted) {
        return millis(WarsModel.quantile(sorted, .5))
                + "–"
                + millis(WarsModel.quantile(sorted, .999));
    }

    private static String millis(double millis) {
        return formatOrElse(millis < 10 ? "%.2f" : "%.1f", millis, "–");
    }
}
