package coterie.benchmarks.quorums;

import coterie.benchmarks.charts.MeasuredValue;
import coterie.benchmarks.harness.Formats;
import coterie.benchmarks.harness.ResultTable;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;

/** Every metric of a comparison with its confidence interval, as it is saved in CSV. */
record QuorumResults(List<Estimate> estimates) {

    private static final int RESAMPLES = 400;
    private static final int CSV_FIELDS = 7;

    record Row(Scenario scenario, QuorumSetting setting) {}

    /**
     * A metric's value with its 95% confidence interval. Either is NaN if there are too few
     * samples.
     */
    record Estimate(Row row, QuorumMetric metric, MeasuredValue measurement, long samples) {}

    static QuorumResults of(
            List<Scenario> scenarios, List<QuorumSetting> settings, List<QuorumRun> runs) {
        List<Estimate> estimates = new ArrayList<>();
        for (Scenario scenario : scenarios) {
            for (QuorumSetting setting : settings) {
                for (QuorumMetric metric : QuorumMetric.values()) {
                    estimates.add(estimate(new Row(scenario, setting), metric, runs));
                }
            }
        }
        return new QuorumResults(estimates);
    }

    /**
     * Computes a bootstrap confidence interval. It resamples entire runs, because one stall delays
     * many requests of the same run.
     */
    private static Estimate estimate(Row row, QuorumMetric metric, List<QuorumRun> allRuns) {
        List<QuorumRun> runs = metric.select(allRuns, row.scenario(), row.setting());
        long samples = runs.stream().mapToLong(metric::sampleCount).sum();
        double value = samples < metric.minSamples() ? Double.NaN : round(metric.compute(runs));
        if (runs.size() < 2 || Double.isNaN(value)) {
            return new Estimate(
                    row, metric, new MeasuredValue(value, Double.NaN, Double.NaN), samples);
        }
        SplittableRandom random = new SplittableRandom(1);
        double[] values = new double[RESAMPLES];
        for (int i = 0; i < RESAMPLES; i++) {
            values[i] =
                    metric.compute(
                            random.ints(runs.size(), 0, runs.size()).mapToObj(runs::get).toList());
        }
        Arrays.sort(values);
        int tail = (int) (RESAMPLES * .025);
        return new Estimate(
                row,
                metric,
                new MeasuredValue(value, round(values[tail]), round(values[RESAMPLES - 1 - tail])),
                samples);
    }

    /** Rounds before any use, so that saved results give the same tables and charts. */
    private static double round(double value) {
        return Double.parseDouble(Formats.format("%.4g", value));
    }

    List<Scenario> scenarios() {
        return estimates.stream().map(estimate -> estimate.row().scenario()).distinct().toList();
    }

    List<QuorumSetting> settings() {
        return estimates.stream().map(estimate -> estimate.row().setting()).distinct().toList();
    }

    Estimate get(Scenario scenario, QuorumSetting setting, QuorumMetric metric) {
        Row row = new Row(scenario, setting);
        return estimates.stream()
                .filter(estimate -> estimate.metric() == metric && estimate.row().equals(row))
                .findFirst()
                .orElseGet(() -> new Estimate(row, metric, MeasuredValue.of(Double.NaN), 0));
    }

    void csv(PrintWriter out) {
        new ResultTable<Estimate>()
                .column("scenario", estimate -> estimate.row().scenario().label())
                .column("nrw", estimate -> estimate.row().setting().label())
                .column("metric", estimate -> estimate.metric().label())
                .column("value", estimate -> estimate.measurement().value())
                .column("low", estimate -> estimate.measurement().low())
                .column("high", estimate -> estimate.measurement().high())
                .column("samples", Estimate::samples)
                .printCsv(estimates, out);
    }

    /** Parses the lines that {@link #csv} wrote. An unknown number of samples may be empty. */
    static QuorumResults parse(List<String> lines) {
        if (lines.size() < 2) {
            throw new IllegalArgumentException("the CSV file has no results");
        }
        return new QuorumResults(lines.stream().skip(1).map(QuorumResults::parseLine).toList());
    }

    private static Estimate parseLine(String line) {
        String[] fields = line.split(",", -1);
        String problem = "'" + line + "' is not a result of bench quorums";
        if (fields.length != CSV_FIELDS) {
            throw new IllegalArgumentException(problem);
        }
        try {
            return new Estimate(
                    new Row(Scenario.fromLabel(fields[0]), QuorumSetting.parse(fields[1])),
                    QuorumMetric.valueOf(fields[2].toUpperCase(Locale.ROOT)),
                    new MeasuredValue(
                            Double.parseDouble(fields[3]),
                            Double.parseDouble(fields[4]),
                            Double.parseDouble(fields[5])),
                    fields[6].isEmpty() ? 0 : Long.parseLong(fields[6]));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(problem, e);
        }
    }
}
