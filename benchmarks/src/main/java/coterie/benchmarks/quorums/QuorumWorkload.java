package coterie.benchmarks.quorums;

/** The request patterns of the clients of {@link QuorumBenchmark}. */
public enum QuorumWorkload {
    /** Reads without a pause, for throughput. */
    READ,
    /** Writes without a pause, for throughput. */
    WRITE,
    /** Reads and writes at the same rate for every setting, for latency and stale reads. */
    PACED
}
