package coterie.benchmarks.load;

import coterie.benchmarks.load.workload.ClientOperation;
import coterie.benchmarks.load.workload.ServerResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramIterationValue;

/**
 * The counts and latencies of the operations of one run. Written by one thread; see {@link #add}.
 */
public final class OperationStats {
    private static final long ONE_MICROSECOND = 1_000;
    private static final long ONE_HOUR = 3_600_000_000_000L;
    private static final int SIGNIFICANT_DIGITS = 3;

    private final Histogram reads = histogram();
    private final Histogram writes = histogram();
    private final Map<String, Long> failures = new TreeMap<>();
    private final boolean absentIsFailure;
    private long readsWithSiblings;
    private long readsNotFound;
    private long bytesRead;

    /**
     * @param absentIsFailure true if every key was preloaded, so that a missing value means data
     *     loss
     */
    public OperationStats(boolean absentIsFailure) {
        this.absentIsFailure = absentIsFailure;
    }

    public void recordResponse(
            ClientOperation operation, ServerResponse response, long latencyNanos) {
        boolean isAllowedMiss =
                response.isNotFound()
                        && operation.kind() == ClientOperation.Kind.READ
                        && !absentIsFailure;
        if (!response.isSuccess() && !isAllowedMiss) {
            recordFailure(response.failureKind());
            return;
        }
        latencies(operation.kind()).recordValue(Math.clamp(latencyNanos, 0, ONE_HOUR));
        if (operation.kind() == ClientOperation.Kind.READ) {
            readsWithSiblings += response.hasSiblings() ? 1 : 0;
            readsNotFound += isAllowedMiss ? 1 : 0;
            bytesRead += response.bodyBytes();
        }
    }

    void recordFailure(String kind) {
        failures.merge(kind, 1L, Long::sum);
    }

    /**
     * Returns a copy in which operations that exceeded the timeout count as failures. The counts of
     * siblings, missing keys and bytes read still include them.
     *
     * @param kind the label of those failures
     */
    public OperationStats withTimeout(Duration timeout, String kind) {
        OperationStats copy = new OperationStats(absentIsFailure);
        copy.add(this);
        long timedOut = 0;
        for (Histogram latencies : List.of(copy.reads, copy.writes)) {
            timedOut += removeAbove(latencies, timeout.toNanos());
        }
        if (timedOut > 0) {
            copy.failures.merge(kind, timedOut, Long::sum);
        }
        return copy;
    }

    /** Removes the latencies above the maximum, and returns their number. */
    private static long removeAbove(Histogram latencies, long maxNanos) {
        Histogram removed = latencies.copy();
        removed.reset();
        for (HistogramIterationValue value : latencies.recordedValues()) {
            if (value.getValueIteratedTo() > maxNanos) {
                removed.recordValueWithCount(
                        value.getValueIteratedTo(), value.getCountAtValueIteratedTo());
            }
        }
        latencies.subtract(removed);
        return removed.getTotalCount();
    }

    /** Adds the statistics of another thread, which must have finished. */
    void add(OperationStats other) {
        reads.add(other.reads);
        writes.add(other.writes);
        other.failures.forEach((kind, count) -> failures.merge(kind, count, Long::sum));
        readsWithSiblings += other.readsWithSiblings;
        readsNotFound += other.readsNotFound;
        bytesRead += other.bytesRead;
    }

    /** Latencies of the operations that succeeded, in nanoseconds from the intended start. */
    public Histogram latencies(ClientOperation.Kind kind) {
        return switch (kind) {
            case READ -> reads;
            case WRITE -> writes;
        };
    }

    /** The latencies of reads and writes combined. */
    public Histogram latencies() {
        Histogram combined = reads.copy();
        combined.add(writes);
        return combined;
    }

    /** Operations that succeeded. */
    public long succeeded() {
        return reads.getTotalCount() + writes.getTotalCount();
    }

    /** Number of failures by kind, in the order of the kinds' names. */
    public Map<String, Long> failures() {
        return failures;
    }

    /** Operations that failed, of all kinds. */
    public long failed() {
        return failures.values().stream().mapToLong(Long::longValue).sum();
    }

    public long readsWithSiblings() {
        return readsWithSiblings;
    }

    /** The reads that found no value, unless they counted as failures. */
    long readsNotFound() {
        return readsNotFound;
    }

    /** Bytes of the bodies of the successful reads. */
    public long bytesRead() {
        return bytesRead;
    }

    private static Histogram histogram() {
        return new Histogram(ONE_MICROSECOND, ONE_HOUR, SIGNIFICANT_DIGITS);
    }
}
