package coterie.console;

import java.util.List;

/**
 * What a node has done for clients since its start. Whoever asks twice has the rates, so the node
 * keeps no history.
 *
 * @param pid shows which nodes share a process, and with it the processor time
 * @param latency how many reads and writes were answered within each time
 */
public record LoadReport(
        long uptimeMillis,
        long pid,
        long processorMillis,
        long reads,
        long writes,
        long quorumFailures,
        long overloaded,
        List<Within> latency) {

    public static final MemberReports.Topic<LoadReport> TOPIC =
            new MemberReports.Topic<>("load", LoadReport.class);

    /** One bucket of a cumulative histogram. */
    public record Within(double millis, long requests) {}
}
