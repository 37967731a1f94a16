package coterie.benchmarks.load;

import coterie.benchmarks.load.workload.ClientOperation;

/**
 * The result of one load run.
 *
 * @param variant the variant's name
 * @param run its number, from 1
 * @param seconds length of the measured window
 * @param stats counts and latencies
 * @param serverMicros the CPU time of all servers per successful operation, in microseconds, or NaN
 *     if unknown
 * @param generatorMicros the same for the generator
 */
public record RunResult(
        String variant,
        int run,
        double seconds,
        OperationStats stats,
        double serverMicros,
        double generatorMicros) {

    /** Operations per second that succeeded. */
    public double throughput() {
        return stats.succeeded() / seconds;
    }

    /** A percentile of the latencies of one kind of operation, in milliseconds. */
    public double percentileMillis(ClientOperation.Kind kind, double percent) {
        return stats.latencies(kind).getValueAtPercentile(percent) / 1e6;
    }

    /** The number of successful operations of one kind. */
    public long operations(ClientOperation.Kind kind) {
        return stats.latencies(kind).getTotalCount();
    }
}
