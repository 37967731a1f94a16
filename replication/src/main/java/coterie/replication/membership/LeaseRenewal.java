package coterie.replication.membership;

import coterie.replication.transport.message.LeaseGrant;
import coterie.replication.transport.message.RingReport;
import coterie.replication.transport.message.TransferStatus;
import coterie.ring.NodeId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a member reports its progress to the leader, which also requests a lease, and
 * handles the response.
 *
 * <p>A member reports three times per lease term, every {@link #BUSY_PAUSE_NANOS} during a ring
 * change, and soon after a change that the leader waits for. Each request has a random number, so
 * that a lease counts from the time of its request and never applies to a later run of this node.
 */
final class LeaseRenewal {

    /** How long it is silent at least. */
    static final long MIN_PAUSE_NANOS = 100_000_000L;

    /** How long it is silent at most while the ring changes. */
    static final long BUSY_PAUSE_NANOS = 1_000_000_000L;

    /** The most requests of which the answers are awaited; older ones are given up. */
    static final int MAX_OPEN = 16;

    /** The time in a slower response may be too far behind to replace a known one. */
    static final long MAX_TIME_DELAY_NANOS = 2_000_000_000L;

    private final LeaseTerm term;
    private final Lease lease;
    private final RandomGenerator random;
    private final Map<Long, Long> askedAtNanos = new LinkedHashMap<>();
    private @Nullable Told last;

    /** A report that was sent, with its recipient and time. */
    private record Told(NodeId leader, TransferStatus transfers, long atNanos) {

        /** Whether the leader may wait for what is so now. */
        boolean isOutdated(NodeId nowLeader, TransferStatus now) {
            return !nowLeader.equals(leader)
                    || !now.epoch().equals(transfers.epoch())
                    || now.fetchesLeft() != transfers.fetchesLeft()
                    || now.handoversLeft() != transfers.handoversLeft()
                    || now.dropsLeft() != transfers.dropsLeft();
        }
    }

    LeaseRenewal(LeaseTerm term, Lease lease, RandomGenerator random) {
        this.term = term;
        this.lease = lease;
        this.random = random;
    }

    /**
     * What is to be sent to the one that leads now, or null if it is not time.
     *
     * @param transfers how far this member is
     * @param isChanging whether the ring changes
     */
    @Nullable RingReport due(
            NodeId leader, TransferStatus transfers, boolean isChanging, long nowNanos) {
        if (!isDue(leader, transfers, isChanging, nowNanos)) {
            return null;
        }
        last = new Told(leader, transfers, nowNanos);
        long number = random.nextLong();
        askedAtNanos.put(number, nowNanos);
        if (askedAtNanos.size() > MAX_OPEN) {
            askedAtNanos.remove(askedAtNanos.keySet().iterator().next());
        }
        return new RingReport(number, transfers);
    }

    private boolean isDue(
            NodeId leader, TransferStatus transfers, boolean isChanging, long nowNanos) {
        Told told = last;
        if (told == null) {
            return true;
        }
        long silentNanos = nowNanos - told.atNanos();
        long pauseNanos =
                isChanging ? Math.min(BUSY_PAUSE_NANOS, term.renewalNanos()) : term.renewalNanos();
        return silentNanos >= pauseNanos
                || (silentNanos >= MIN_PAUSE_NANOS && told.isOutdated(leader, transfers));
    }

    /** Requests that were made under the old term no longer count. */
    void termChanged() {
        askedAtNanos.clear();
        last = null;
        lease.termChanged();
    }

    /** Makes the next report due after the shortest pause. */
    void hurry(long nowNanos) {
        if (last != null && nowNanos - last.atNanos() >= MIN_PAUSE_NANOS) {
            last = null;
        }
    }

    /** Whether the response has come promptly. To be called before {@link #answered}. */
    boolean isPrompt(LeaseGrant grant, long nowNanos) {
        Long asked = askedAtNanos.get(grant.number());
        return asked != null && nowNanos - asked <= MAX_TIME_DELAY_NANOS;
    }

    /**
     * An answer has come.
     *
     * @return whether it is one, to a request of this life of the node
     */
    boolean answered(LeaseGrant grant) {
        Long asked = askedAtNanos.remove(grant.number());
        if (asked != null && grant.given()) {
            lease.granted(asked);
        }
        return asked != null;
    }
}
