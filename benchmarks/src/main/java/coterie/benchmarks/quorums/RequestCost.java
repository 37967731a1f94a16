package coterie.benchmarks.quorums;

/**
 * The throughput and latency of one run of a {@link CostCase}. Throughput is measured with many
 * clients, and latency with few.
 *
 * @param perSecond the successful requests per second
 * @param failedShare the fraction of requests that failed in the throughput measurement
 * @param samples the number of latency samples
 * @param p50 the median latency in milliseconds
 * @param p99 the 99th percentile in milliseconds, or NaN if there are too few samples
 * @param p999 the 99.9th percentile in milliseconds, or NaN if there are too few samples
 */
record RequestCost(
        double perSecond, double failedShare, long samples, double p50, double p99, double p999) {}
