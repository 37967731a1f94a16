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
        long previousNanos = nanos();
        long defaultNanos = LeaseMetadata.DEFAULT.durationNanos();
        lease =
                state != null && state.supports(ClusterVersion.V0_3)
                        ? state.lease()
                        : new LeaseMetadata(
                                Math.min(configuredNanos, defaultNanos),
                                Math.max(configuredNanos, defaultNanos));
        return nanos() != previousNanos;
    }

    /**
     * What a leader with this setting proposes, or null. The first such command also raises the
     * version to {@link ClusterVersion#V0_3}.
     *
     * @param isEpochAdopted whether every member has adopted the epoch, or holds no lease
     */
    @Nullable Command commandIfDue(ClusterMetadata state, boolean isEpochAdopted) {
        LeaseMetadata recorded = state.lease();
        boolean isDue =
                !state.supports(ClusterVersion.V0_3)
                        || recorded.durationNanos() != configuredNanos
                        || (isEpochAdopted && recorded.leaderWaitNanos() != configuredNanos);
        return isDue && state.membership().pendingChange() == null
                ? new Command.SetLease(configuredNanos, state.membership().epoch())
                : null;
    }

    /** How long a lease lasts by a clock that is right. */
    long nanos() {
        return lease.durationNanos();
    }

    /**
     * How long whoever has the lease may count on it, by its own clock since it asked. A clock that
     * loses one part in a hundred shows this much after no more than the whole time.
     */
    long holderValidityNanos() {
        return nanos() - nanos() / DRIFT_DIVISOR;
    }

    /**
     * After how long the one that gave it may be sure that it has run out, by its own clock since
     * it was asked. A clock that gains one part in a hundred shows this much after no less than the
     * whole time.
     */
    long grantorExpiryNanos() {
        return lease.leaderWaitNanos() + lease.leaderWaitNanos() / DRIFT_DIVISOR + 1;
    }

    /** How often to renew: so often that two renewals may be lost. */
    long renewalNanos() {
        return nanos() / 3;
    }
}
