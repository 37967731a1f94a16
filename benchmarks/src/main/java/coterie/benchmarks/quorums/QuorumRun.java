package coterie.benchmarks.quorums;

import java.util.Objects;
import org.HdrHistogram.Histogram;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.Result;

/**
 * The result of one measured iteration.
 *
 * @param score JMH's calls per second, including failed ones
 * @param readLatencies the latencies of successful paced reads, in nanoseconds
 * @param writeLatencies the same for writes
 */
record QuorumRun(
        QuorumCase quorumCase,
        double score,
        long succeeded,
        long failed,
        long freshReads,
        long staleReads,
        Histogram readLatencies,
        Histogram writeLatencies) {

    static QuorumRun of(QuorumCase quorumCase, IterationResult result) {
        return new QuorumRun(
                quorumCase,
                result.getPrimaryResult().getScore(),
                count(result, "succeeded"),
                count(result, "failed"),
                count(result, "freshReads"),
                count(result, "staleReads"),
                latencies(result, LatencyProfiler.READ),
                latencies(result, LatencyProfiler.WRITE));
    }

    static Histogram emptyHistogram() {
        return new Histogram(2);
    }

    double successesPerSecond() {
        return succeeded == 0 ? 0 : score * succeeded / (succeeded + failed);
    }

    private static long count(IterationResult result, String counter) {
        return Math.round(
                Objects.requireNonNull(result.getSecondaryResults().get(counter)).getScore());
    }

    private static Histogram latencies(IterationResult result, String request) {
        Histogram nanos = emptyHistogram();
        Result<?> millis = result.getSecondaryResults().get(request);
        if (millis != null) {
            millis.getStatistics()
                    .getRawData()
                    .forEachRemaining(bin ->
                            nanos.recordValueWithCount(
                                    Math.round(bin.getKey() * 1e6), bin.getValue()));
        }
        return nanos;
    }
}
