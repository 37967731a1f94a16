package coterie.cluster.metadata;

/**
 * The length of ring leases, as recorded in the cluster metadata.
 *
 * @param durationNanos how long a member may rely on a lease
 * @param leaderWaitNanos how long the leader waits for an unresponsive member's lease to expire.
 *     When the duration is reduced, this keeps its old value until all longer leases have expired
 */
public record LeaseMetadata(long durationNanos, long leaderWaitNanos) {

    /** The bound that every node respects until the metadata log sets a length. */
    public static final LeaseMetadata DEFAULT = new LeaseMetadata(10_000_000_000L, 10_000_000_000L);

    private static final long MIN_NANOS = 1_000_000;

    /**
     * @throws IllegalArgumentException if the duration is below 1 ms, or exceeds the leader's wait
     */
    public LeaseMetadata {
        if (durationNanos < MIN_NANOS || leaderWaitNanos < durationNanos) {
            throw new IllegalArgumentException(
                    "lease duration "
                            + durationNanos
                            + " ns must be between 1 ms and the leader's wait of "
                            + leaderWaitNanos
                            + " ns");
        }
    }
}
