package coterie.cluster.settings;

import coterie.cluster.metadata.LeaseMetadata;

/**
 * The configuration of ring leases and of the metadata log's voters.
 *
 * @param leaseNanos how long a member may serve strict requests without contact with the leader;
 *     the leader's setting applies
 * @param voters the number of voters, if there are enough members: 3, 5 or 7
 */
public record RingSettings(long leaseNanos, int voters) {

    /** A lease of 10 seconds, and 5 voters. */
    public static final RingSettings DEFAULT =
            new RingSettings(LeaseMetadata.DEFAULT.durationNanos(), 5);
}
