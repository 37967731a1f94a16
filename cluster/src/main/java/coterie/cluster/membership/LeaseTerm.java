package coterie.cluster.membership;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.LeaseMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The duration of a ring lease for its holder and for the leader, allowing for drift between their
 * clocks (Gray and Cheriton, "Leases", SOSP 1989).
 *
 * <p>Members may be configured differently, so the cluster metadata records one length.
 */
public final class LeaseTerm {

    /** A clock may run up to 1% fast or slow. */
    static final long DRIFT_DIVISOR = 100;

    private final long configuredNanos;
    private LeaseMetadata lease;

    /**
     * @param configuredNanos the lease duration in this node's settings
     * @throws IllegalArgumentException if the duration is out of range
     */
    public LeaseTerm(long configuredNanos) {
        this.configuredNanos = configuredNanos;
        this.lease = new LeaseMetadata(configuredNanos, configuredNanos);
    }

    /**
     * Takes the lease duration from the metadata, and returns whether it has changed for this node.
     */
    boolean adopt(@Nullable ClusterMetadata state) {
        long previousNanos = nanos();
        lease = state == null ? LeaseMetadata.DEFAULT : state.lease();
        return nanos() != previousNanos;
    }

    /**
     * The command with which a leader records its configured duration in the metadata, or null if
     * none is due.
     *
     * @param isEpochAdopted whether every member has adopted the epoch, or holds no lease
     */
    @Nullable Command commandIfDue(ClusterMetadata state, boolean isEpochAdopted) {
        LeaseMetadata recorded = state.lease();
        boolean isDue =
                recorded.durationNanos() != configuredNanos
                        || (isEpochAdopted && recorded.leaderWaitNanos() != configuredNanos);
        return isDue && state.membership().pendingChange() == null
                ? new Command.SetLease(configuredNanos, state.membership().epoch())
                : null;
    }

    /** The nominal duration of a lease, without allowing for drift. */
    long nanos() {
        return lease.durationNanos();
    }

    /**
     * How long the holder may rely on a lease, measured on its own clock from when it sent the
     * request. Even on a clock that is 1% slow, this does not exceed the nominal duration.
     */
    long holderValidityNanos() {
        return nanos() - nanos() / DRIFT_DIVISOR;
    }

    /**
     * How long the leader waits until a lease has certainly expired, measured on its own clock from
     * when it received the request. Even on a clock that is 1% fast, this is at least the nominal
     * duration.
     */
    long grantorExpiryNanos() {
        return lease.leaderWaitNanos() + lease.leaderWaitNanos() / DRIFT_DIVISOR + 1;
    }

    /** The renewal interval: a third of the duration, to tolerate lost renewals. */
    long renewalNanos() {
        return nanos() / 3;
    }
}
