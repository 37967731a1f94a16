package coterie.cluster.membership;

import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.RingReport;
import coterie.cluster.message.TransferStatus;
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
 * a ring change or while it gets no reply, and soon after a change that the leader waits for. Each
 * request has a random number, so that a lease counts from the time of its request and never
 * applies to a later run of this node.
 */
final class LeaseRenewal {

    /** The minimum interval between reports. */
    static final long MIN_REPORT_INTERVAL_NANOS = 100_000_000L;

    /** The maximum interval between reports during a ring change. */
    static final long RING_CHANGE_INTERVAL_NANOS = 1_000_000_000L;

    /** Beyond this number of unanswered requests, the oldest is dropped. */
    static final int MAX_PENDING_REQUESTS = 16;

    /**
     * If a reply takes longer than this, its cluster time may be too stale to replace the time that
     * the node already has.
     */
    static final long MAX_TIMELY_REPLY_NANOS = 2_000_000_000L;

    private final LeaseTerm term;
    private final Lease lease;
    private final RandomGenerator random;
    private final Map<Long, Long> sentNanosByRequest = new LinkedHashMap<>();
    private @Nullable SentReport lastReport;
    private int unansweredReports;

    /** A report that was sent, with its recipient and time. */
    private record SentReport(NodeId leader, TransferStatus transfers, long atNanos) {

        /**
         * Whether the leader has changed since this report, or there is progress that it may be
         * waiting for.
         */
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
     * Returns the report to send to the leader now, or null if none is due.
     *
     * @param transfers this member's transfer progress
     */
    @Nullable RingReport reportIfDue(
            NodeId leader, TransferStatus transfers, boolean isRingChanging, long nowNanos) {
        if (!isDue(leader, transfers, isRingChanging, nowNanos)) {
            return null;
        }
        lastReport = new SentReport(leader, transfers, nowNanos);
        unansweredReports++;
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
                isRingChanging || unansweredReports > 0
                        ? Math.min(RING_CHANGE_INTERVAL_NANOS, term.renewalNanos())
                        : term.renewalNanos();
        return elapsedNanos >= intervalNanos
                || (elapsedNanos >= MIN_REPORT_INTERVAL_NANOS
                        && previous.isOutdated(leader, transfers));
    }

    /** Discards the requests that were sent under the previous lease duration. */
    void onTermChanged() {
        sentNanosByRequest.clear();
        lastReport = null;
        lease.onTermChanged();
    }

    /** Whether several reports in a row have had no reply. */
    boolean isLeaderSilent() {
        return unansweredReports > 1;
    }

    /** Makes an unanswered report due again. */
    void onReconnected() {
        if (unansweredReports > 0) {
            lastReport = null;
        }
    }

    /** Makes the next report due now, provided that the minimum interval has passed. */
    void requestEarlyReport(long nowNanos) {
        if (lastReport != null && nowNanos - lastReport.atNanos() >= MIN_REPORT_INTERVAL_NANOS) {
            lastReport = null;
        }
    }

    /**
     * Whether the reply arrived soon enough for its cluster time to be used. Call this before
     * {@link #acceptReply}.
     */
    boolean isTimely(LeaseGrant grant, long nowNanos) {
        Long sentAtNanos = sentNanosByRequest.get(grant.reportNumber());
        return sentAtNanos != null && nowNanos - sentAtNanos <= MAX_TIMELY_REPLY_NANOS;
    }

    /**
     * Extends the lease if the reply grants it.
     *
     * @return whether the reply matches a pending request of this process
     */
    boolean acceptReply(LeaseGrant grant) {
        Long sentAtNanos = sentNanosByRequest.remove(grant.reportNumber());
        if (sentAtNanos != null && grant.isGranted()) {
            lease.onGranted(sentAtNanos);
        }
        if (sentAtNanos != null) {
            unansweredReports = 0;
        }
        return sentAtNanos != null;
    }
}
