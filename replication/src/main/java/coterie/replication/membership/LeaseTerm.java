package coterie.replication.membership;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.LeaseMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The duration of a ring lease for its holder and for the leader, allowing for drift between their
 * clocks (Gray and Cheriton, "Leases", SOSP 1989).
 *
 * <p>Members may be configured differently, so the cluster metadata records one length. Until it
 * does, a node holds a lease for at most the default length, and waits for at least that long.
 */
public final class LeaseTerm {

    /** Of so many parts of time a clock may gain or lose one. */
    static final long DRIFT_DIVISOR = 100;

    private final long configuredNanos;
    private LeaseMetadata lease;

    /**
     * @param configuredNanos this node's setting, by a clock that is right
     * @throws IllegalArgumentException if no lease can have this length
     */
    public LeaseTerm(long configuredNanos) {
        this.configuredNanos = configuredNanos;
        this.lease = new LeaseMetadata(configuredNanos, configuredNanos);
    }

    /** Follows the cluster, and returns whether the length of this node's leases has changed. */
    boolean adopt(@Nullable ClusterMetadata state) {
        long before = nanos();
        long usual = LeaseMetadata.DEFAULT.heldNanos();
        lease =
                state != null && state.supports(ClusterVersion.V0_3)
                        ? state.lease()
                        : new LeaseMetadata(
                                Math.min(configuredNanos, usual), Math.max(configuredNanos, usual));
        return nanos() != before;
    }

    /**
     * What a leader with this setting proposes, or null. The first such command also raises the
     * version to {@link ClusterVersion#V0_3}.
     *
     * @param hasPassed whether every member has adopted the epoch, or holds no lease
     */
    @Nullable Command due(ClusterMetadata state, boolean hasPassed) {
        LeaseMetadata agreed = state.lease();
        boolean isDue =
                !state.supports(ClusterVersion.V0_3)
                        || agreed.heldNanos() != configuredNanos
                        || (hasPassed && agreed.awaitedNanos() != configuredNanos);
        return isDue && state.membership().undertaking() == null
                ? new Command.SetLease(configuredNanos, state.membership().epoch())
                : null;
    }

    /** How long a lease lasts by a clock that is right. */
    long nanos() {
        return lease.heldNanos();
    }

    /**
     * How long whoever has the lease may count on it, by its own clock since it asked. A clock that
     * loses one part in a hundred shows this much after no more than the whole time.
     */
    long heldNanos() {
        return nanos() - nanos() / DRIFT_DIVISOR;
    }

    /**
     * After how long the one that gave it may be sure that it has run out, by its own clock since
     * it was asked. A clock that gains one part in a hundred shows this much after no less than the
     * whole time.
     */
    long surelyOverNanos() {
        return lease.awaitedNanos() + lease.awaitedNanos() / DRIFT_DIVISOR + 1;
    }

    /** How often to renew: so often that two renewals may be lost. */
    long renewalNanos() {
        return nanos() / 3;
    }
}
