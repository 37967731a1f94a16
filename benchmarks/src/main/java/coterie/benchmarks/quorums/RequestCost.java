package coterie.benchmarks.quorums;

/**
 * The throughput and latency of one run of a {@link CostCase}.
 *
 * @param perSecond successful requests, with many clients
 * @param failedShare the share of requests that failed, 0 to 1, with many clients
 * @param samples how many latencies were taken, with few clients
 * @param p50 in milliseconds
 * @param p99 in milliseconds; NaN if there are too few samples
 * @param p999 in milliseconds; NaN if there are too few samples
 */
record RequestCost(
        double perSecond, double failedShare, long samples, double p50, double p99, double p999) {}
