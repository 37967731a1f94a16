package coterie.replication.membership.metadata;

/**
 * The length of ring leases, as recorded in the cluster metadata.
 *
 * @param durationNanos how long a member may rely on a lease
 * @param leaderWaitNanos how long a leader waits for a silent member. After the lease was
 *     shortened, it stays longer until no member can still hold a longer lease
 */
public record LeaseMetadata(long durationNanos, long leaderWaitNanos) {

    /** The bound that every node respects while nothing is agreed on. */
    public static final LeaseMetadata DEFAULT = new LeaseMetadata(10_000_000_000L, 10_000_000_000L);

    private static final long MIN_NANOS = 1_000_000;

    /**
     * @throws IllegalArgumentException if a leader would not wait for a whole lease
     */
    public LeaseMetadata {
        if (durationNanos < MIN_NANOS || leaderWaitNanos < durationNanos) {
            throw new IllegalArgumentException(
                    "a lease of " + durationNanos + " ns, awaited for " + leaderWaitNanos);
        }
    }
}
