package coterie.consensus.member;

/**
 * The timeouts and limits of a node's replicated log. They may differ between the nodes of a
 * cluster, because they affect only how soon entries are chosen.
 *
 * @param retryNanos how long to wait for a response before resending a request
 * @param heartbeatNanos how often the leader asks the voters to confirm its ballot
 * @param electionTimeoutNanos the election timeout: how long a leader may be silent before others
 *     campaign, and may go without a majority before it steps down; random jitter of up to the same
 *     length is added
 * @param backoffNanos the maximum backoff after a proposer's first failure; it doubles with each
 *     further failure, up to {@link #MAX_BACKOFF_DOUBLINGS} times
 * @param pollNanos how long a member may receive nothing before it polls a peer for missed entries
 * @param retainedEntries how many recent entries are retained with a snapshot, for members that lag
 *     slightly; a new snapshot is taken at twice this number
 * @param batchBytes the maximum bytes of entries per message, unless a single entry is larger
 * @param maxPendingProposals the maximum number of pending proposals at a node, local and forwarded
 */
public record LogSettings(
        long retryNanos,
        long heartbeatNanos,
        long electionTimeoutNanos,
        long backoffNanos,
        long pollNanos,
        int retainedEntries,
        int batchBytes,
        int maxPendingProposals) {

    public static final int MAX_BACKOFF_DOUBLINGS = 5;

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** Suitable for network latencies of a few milliseconds. */
    public static final LogSettings DEFAULT =
            new LogSettings(
                    200 * NANOS_PER_MILLI,
                    500 * NANOS_PER_MILLI,
                    2_000 * NANOS_PER_MILLI,
                    200 * NANOS_PER_MILLI,
                    5_000 * NANOS_PER_MILLI,
                    128,
                    1 << 20,
                    1_024);

    /**
     * @throws IllegalArgumentException if a duration or limit is not positive, or the election
     *     timeout is shorter than two heartbeat intervals
     */
    public LogSettings {
        long shortestNanos =
                Math.min(Math.min(retryNanos, heartbeatNanos), Math.min(backoffNanos, pollNanos));
        if (shortestNanos <= 0
                || retainedEntries <= 0
                || batchBytes <= 0
                || maxPendingProposals <= 0) {
            throw new IllegalArgumentException("all durations and limits must be positive");
        }
        if (electionTimeoutNanos < 2 * heartbeatNanos) {
            throw new IllegalArgumentException(
                    "the election timeout must be at least two heartbeat intervals");
        }
    }
}
