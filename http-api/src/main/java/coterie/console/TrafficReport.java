package coterie.console;

import java.util.List;

/**
 * A node's cumulative request counters since it started. Callers compute rates from two reports, so
 * the node keeps no history.
 *
 * @param pid identifies nodes that share a process, and therefore their CPU time
 * @param processorMillis the CPU time of the process
 * @param latency a histogram of the latencies of reads and writes
 */
public record TrafficReport(
        long uptimeMillis,
        long pid,
        long processorMillis,
        long reads,
        long writes,
        long quorumFailures,
        long overloaded,
        List<LatencyBucket> latency) {

    public static final MemberReports.Topic<TrafficReport> TOPIC =
            new MemberReports.Topic<>("load", TrafficReport.class);

    /** One bucket of a cumulative histogram. */
    public record LatencyBucket(double millis, long requests) {}
}
