package coterie.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.RingReport;
import coterie.cluster.message.TransferStatus;
import coterie.consensus.LogSlot;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LeaseRenewalTest {

    private static final long MILLIS = 1_000_000;
    private static final long SECOND = 1_000 * MILLIS;
    private static final NodeId LEADER = new NodeId("n1");
    private static final NodeId NEW_LEADER = new NodeId("n2");
    private static final TransferStatus IDLE = TransferStatus.idle(new Epoch(4));

    private final LeaseTerm term = new LeaseTerm(12 * SECOND);
    private final Lease lease = new Lease(term, 0);
    private final LeaseRenewal renewal = new LeaseRenewal(term, lease, new SplittableRandom(1));

    private RingReport requestLease(long nowNanos) {
        RingReport report = renewal.reportIfDue(LEADER, IDLE, true, nowNanos);
        assertThat(report).isNotNull();
        return report;
    }

    private static LeaseGrant reply(RingReport report, boolean isGranted) {
        return new LeaseGrant(
                report.reportNumber(), isGranted, report.epoch(), new LogSlot(9), IDLE);
    }

    private static TransferStatus fetching(int fetchesLeft, long keysDone) {
        return new TransferStatus(IDLE.epoch(), fetchesLeft, 0, 0, keysDone, 0, List.of());
    }

    @Test
    void reportsThreeTimesPerTermAndEverySecondDuringRingChange() {
        assertThat(renewal.acceptReply(reply(requestLease(0), true))).isTrue();
        assertThat(renewal.reportIfDue(LEADER, IDLE, false, 4 * SECOND - 1)).isNull();
        assertThat(renewal.reportIfDue(LEADER, IDLE, false, 4 * SECOND)).isNotNull();
        assertThat(renewal.reportIfDue(LEADER, IDLE, true, 5 * SECOND - 1)).isNull();
        assertThat(renewal.reportIfDue(LEADER, IDLE, true, 5 * SECOND)).isNotNull();
    }

    @Test
    void completedFetchOrNewLeaderTriggersEarlyReportButKeyProgressDoesNot() {
        assertThat(renewal.reportIfDue(LEADER, fetching(2, 10), true, 0)).isNotNull();
        assertThat(renewal.reportIfDue(LEADER, fetching(2, 900), true, 500 * MILLIS)).isNull();
        assertThat(renewal.reportIfDue(LEADER, fetching(1, 900), true, 500 * MILLIS)).isNotNull();
        assertThat(renewal.reportIfDue(LEADER, fetching(0, 900), true, 600 * MILLIS - 1)).isNull();
        assertThat(renewal.reportIfDue(LEADER, fetching(0, 900), true, 600 * MILLIS)).isNotNull();
        assertThat(renewal.reportIfDue(NEW_LEADER, fetching(0, 900), true, 700 * MILLIS))
                .isNotNull();
    }

    @Test
    void unansweredReportIsRepeatedAfterASecondOrOnANewConnection() {
        requestLease(0);
        assertThat(renewal.reportIfDue(LEADER, IDLE, false, SECOND - 1)).isNull();
        assertThat(renewal.reportIfDue(LEADER, IDLE, false, SECOND)).isNotNull();
        renewal.onReconnected();
        assertThat(renewal.reportIfDue(LEADER, IDLE, false, SECOND)).isNotNull();
    }

    @Test
    void leaseCountsFromRequestTime() {
        RingReport report = requestLease(SECOND);
        assertThat(renewal.acceptReply(reply(report, true))).isTrue();
        assertThat(lease.isValid(12 * SECOND)).isTrue();
        assertThat(lease.isValid(13 * SECOND)).isFalse();
    }

    @Test
    void deniedDuplicateOrUnknownReplyGrantsNoLease() {
        RingReport report = requestLease(SECOND);
        assertThat(renewal.acceptReply(reply(new RingReport(7, IDLE), true))).isFalse();
        assertThat(lease.isValid(2 * SECOND)).isFalse();
        assertThat(renewal.acceptReply(reply(report, false))).isTrue();
        assertThat(lease.isValid(2 * SECOND)).isFalse();
        assertThat(renewal.acceptReply(reply(report, true))).isFalse();
        assertThat(lease.isValid(2 * SECOND)).isFalse();
    }

    @Test
    void oldestPendingRequestIsDroppedAtLimit() {
        List<RingReport> reports = new ArrayList<>();
        for (int i = 0; i <= LeaseRenewal.MAX_PENDING_REQUESTS; i++) {
            reports.add(requestLease(i * SECOND));
        }
        assertThat(renewal.acceptReply(reply(reports.getFirst(), true))).isFalse();
        assertThat(renewal.acceptReply(reply(reports.get(1), true))).isTrue();
        assertThat(renewal.acceptReply(reply(reports.getLast(), true))).isTrue();
    }
}
