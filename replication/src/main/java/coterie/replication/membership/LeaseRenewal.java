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
 * <p>A member reports three times per lease term, every {@link #RING_CHANGE_INTERVAL_NANOS} during
 * a ring change, and soon after a change that the leader waits for. Each request has a random
 * number, so that a lease counts from the time of its request and never applies to a later run of
 * this node.
 */
final class LeaseRenewal {

    /** How long it is silent at least. */
    static final long MIN_REPORT_INTERVAL_NANOS = 100_000_000L;

    /** How long it is silent at most while the ring changes. */
    static final long RING_CHANGE_INTERVAL_NANOS = 1_000_000_000L;

    /** The most requests of which the answers are awaited; older ones are given up. */
    static final int MAX_PENDING_REQUESTS = 16;

    /** The time in a slower response may be too far behind to replace a known one. */
    static final long MAX_TIMELY_REPLY_NANOS = 2_000_000_000L;

    private final LeaseTerm term;
    private final Lease lease;
    private final RandomGenerator random;
    private final Map<Long, Long> sentNanosByRequest = new LinkedHashMap<>();
    private @Nullable SentReport lastReport;

    /** A report that was sent, with its recipient and time. */
    private record SentReport(NodeId leader, TransferStatus transfers, long atNanos) {

        /** Whether the leader may wait for what is so now. */
        boolean isOutdated(NodeId currentLeader, TransferStatus currentTransfers) {
            return !currentLeader.equals(leader)
                    || !currentTransfers.epoch().equals(transfers.epoch())
                    || currentTransfers.fetchesLeft() != transfers.fetchesLeft()
                    || currentTransfers.handoversLeft() != transfers.handoversLeft()
                    || currentTransfers.dropsLeft() != transfers.dropsLeft();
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
     * @param isRingChanging whether the ring changes
     */
    @Nullable RingReport reportIfDue(
            NodeId leader, TransferStatus transfers, boolean isRingChanging, long nowNanos) {
        if (!isDue(leader, transfers, isRingChanging, nowNanos)) {
            return null;
        }
        lastReport = new SentReport(leader, transfers, nowNanos);
        long number = random.nextLong();
        sentNanosByRequest.put(number, nowNanos);
        if (sentNanosByRequest.size() > MAX_PENDING_REQUESTS) {
            sentNanosByRequest.remove(sentNanosByRequest.keySet().iterator().next());
        }
        return new RingReport(number, transfers);
    }

    private boolean isDue(
            NodeId leader, TransferStatus transfers, boolean isRingChanging, long nowNanos) {
        SentReport previous = lastReport;
        if (previous == null) {
            return true;
        }
        long elapsedNanos = nowNanos - previous.atNanos();
        long intervalNanos =
                isRingChanging
                        ? Math.min(RING_CHANGE_INTERVAL_NANOS, term.renewalNanos())
                        : term.renewalNanos();
        return elapsedNanos >= intervalNanos
                || (elapsedNanos >= MIN_REPORT_INTERVAL_NANOS
                        && previous.isOutdated(leader, transfers));
    }

    /** Requests that were made under the old term no longer count. */
    void onTermChanged() {
        sentNanosByRequest.clear();
        lastReport = null;
        lease.onTermChanged();
    }

    /** Makes the next report due after the shortest pause. */
    void requestEarlyReport(long nowNanos) {
        if (lastReport != null && nowNanos - lastReport.atNanos() >= MIN_REPORT_INTERVAL_NANOS) {
            lastReport = null;
        }
    }

    /** Whether the response has come promptly. To be called before {@link #acceptReply}. */
    boolean isTimely(LeaseGrant grant, long nowNanos) {
        Long sentAtNanos = sentNanosByRequest.get(grant.reportNumber());
        return sentAtNanos != null && nowNanos - sentAtNanos <= MAX_TIMELY_REPLY_NANOS;
    }

    /**
     * An answer has come.
     *
     * @return whether it is one, to a request of this life of the node
     */
    boolean acceptReply(LeaseGrant grant) {
        Long sentAtNanos = sentNanosByRequest.remove(grant.reportNumber());
        if (sentAtNanos != null && grant.isGranted()) {
            lease.onGranted(sentAtNanos);
        }
        return sentAtNanos != null;
    }
}
