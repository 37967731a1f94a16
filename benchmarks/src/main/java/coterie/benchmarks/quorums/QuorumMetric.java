package coterie.benchmarks.quorums;

import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.HdrHistogram.Histogram;

/** A metric that is reported for each setting, and how it is computed from runs. */
enum QuorumMetric {
    READS_PER_SECOND,
    READ_P50_MS,
    READ_P99_MS,
    READ_P999_MS,
    WRITES_PER_SECOND,
    WRITE_P50_MS,
    WRITE_P99_MS,
    WRITE_P999_MS,
    STALE_PERCENT;

    /**
     * The number of samples that must be expected above a percentile. With fewer, over 5% of
     * measurements would have no sample in that tail.
     */
    private static final int MIN_TAIL_SAMPLES = 3;

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the runs that contribute to this metric. */
    List<QuorumRun> select(List<QuorumRun> runs, Scenario scenario, QuorumSetting setting) {
        return runs.stream()
                .filter(run -> run.quorumCase().scenario() == scenario)
                .filter(run -> includesCase(run.quorumCase(), setting))
                .toList();
    }

    /**
     * Whether a case contributes to this metric of the setting. Settings with the same N and R
     * share read results, and those with the same N and W share write results.
     */
    private boolean includesCase(QuorumCase quorumCase, QuorumSetting setting) {
        boolean sameR = quorumCase.setting().readQuorum().equals(setting.readQuorum());
        boolean sameW = quorumCase.setting().writeQuorum().equals(setting.writeQuorum());
        boolean paced = quorumCase.workload() == QuorumWorkload.PACED;
        return switch (this) {
            case READS_PER_SECOND -> sameR && quorumCase.workload() == QuorumWorkload.READ;
            case WRITES_PER_SECOND -> sameW && quorumCase.workload() == QuorumWorkload.WRITE;
            case READ_P50_MS, READ_P99_MS, READ_P999_MS -> sameR && paced;
            case WRITE_P50_MS, WRITE_P99_MS, WRITE_P999_MS -> sameW && paced;
            case STALE_PERCENT -> sameR && sameW && paced;
        };
    }

    long sampleCount(QuorumRun run) {
        return switch (this) {
            case READS_PER_SECOND, WRITES_PER_SECOND -> run.succeeded();
            case READ_P50_MS, READ_P99_MS, READ_P999_MS -> run.readLatencies().getTotalCount();
            case WRITE_P50_MS, WRITE_P99_MS, WRITE_P999_MS -> run.writeLatencies().getTotalCount();
            case STALE_PERCENT -> run.freshReads() + run.staleReads();
        };
    }

    int minSamples() {
        return switch (this) {
            case READS_PER_SECOND, WRITES_PER_SECOND -> 0;
            case READ_P50_MS, WRITE_P50_MS, STALE_PERCENT -> 1;
            case READ_P99_MS, WRITE_P99_MS -> 100 * MIN_TAIL_SAMPLES;
            case READ_P999_MS, WRITE_P999_MS -> 1000 * MIN_TAIL_SAMPLES;
        };
    }

    double compute(List<QuorumRun> runs) {
        return switch (this) {
            case READS_PER_SECOND, WRITES_PER_SECOND ->
                    runs.stream().mapToDouble(QuorumRun::successesPerSecond).sum() / runs.size();
            case READ_P50_MS -> percentileMillis(runs, QuorumRun::readLatencies, 50);
            case READ_P99_MS -> percentileMillis(runs, QuorumRun::readLatencies, 99);
            case READ_P999_MS -> percentileMillis(runs, QuorumRun::readLatencies, 99.9);
            case WRITE_P50_MS -> percentileMillis(runs, QuorumRun::writeLatencies, 50);
            case WRITE_P99_MS -> percentileMillis(runs, QuorumRun::writeLatencies, 99);
            case WRITE_P999_MS -> percentileMillis(runs, QuorumRun::writeLatencies, 99.9);
            case STALE_PERCENT ->
                    100.0
                            * runs.stream().mapToLong(QuorumRun::staleReads).sum()
                            / runs.stream().mapToLong(this::sampleCount).sum();
        };
    }

    private static double percentileMillis(
            List<QuorumRun> runs, Function<QuorumRun, Histogram> latencies, double percentile) {
        Histogram pooled = QuorumRun.emptyHistogram();
        runs.forEach(run -> pooled.add(latencies.apply(run)));
        return pooled.getTotalCount() == 0
                ? Double.NaN
                : pooled.getValueAtPercentile(percentile) / 1e6;
    }
}
