package coterie.replication.shard;

import coterie.replication.agreed.AgreedLease;

/**
 * What a node is told about agreeing on the ring.
 *
 * @param leaseNanos how long a silent member may serve strict requests, if this node leads
 * @param voters how many members vote where there are so many: 3, 5 or 7
 */
public record RingSettings(long leaseNanos, int voters) {

    /** A lease of 10 seconds, and 5 voters. */
    public static final RingSettings DEFAULT = new RingSettings(AgreedLease.DEFAULT.heldNanos(), 5);
}
