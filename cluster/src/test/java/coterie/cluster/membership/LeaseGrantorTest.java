package coterie.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.RingReport;
import coterie.cluster.message.TransferStatus;
import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import java.util.List;
import java.util.SortedMap;
import org.junit.jupiter.api.Test;

class LeaseGrantorTest {

    private static final long SECOND = 1_000_000_000L;
    private static final LeaseTerm TERM = new LeaseTerm(10 * SECOND);
    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");
    private static final NodeId NON_MEMBER = new NodeId("n9");
    private static final Membership STABLE =
            Membership.initial(Ring.initial(List.of(Member.of(N1), Member.of(N2)), 8));
    private static final Membership JOINING = beginJoin();

    private final LeaseGrantor grantor = new LeaseGrantor(TERM, 0, new PendingReplicaCounts());

    private static Membership beginJoin() {
        RingChange change = new RingChange.Join(Member.of(N3));
        return ((RingChangeResult.Accepted) STABLE.propose(change, 3)).newMembership();
    }

    private static LogNotification.LeadershipConfirmed leadershipConfirmed(
            long term, long sinceNanos) {
        return new LogNotification.LeadershipConfirmed(term, new LogSlot(5), sinceNanos);
    }

    private void report(NodeId member, long number, Epoch epoch, long nowNanos) {
        grantor.onReport(member, new RingReport(number, TransferStatus.idle(epoch)), nowNanos);
    }

    private List<LeaseGrantor.OutgoingGrant> confirm(Membership membership, long sinceNanos) {
        return grantor.onLeadershipConfirmed(
                leadershipConfirmed(1, sinceNanos), membership, 0, sinceNanos + 1);
    }

    @Test
    void grantsLeaseOnlyIfLeadershipIsConfirmedAfterReport() {
        report(N1, 71, STABLE.epoch(), 5 * SECOND);
        assertThat(confirm(STABLE, 5 * SECOND - 1)).isEmpty();
        assertThat(confirm(STABLE, 5 * SECOND))
                .singleElement()
                .satisfies(reply -> {
                    assertThat(reply.to()).isEqualTo(N1);
                    assertThat(reply.grant().reportNumber()).isEqualTo(71);
                    assertThat(reply.grant().isGranted()).isTrue();
                });
        assertThat(confirm(STABLE, 6 * SECOND)).isEmpty();
    }

    @Test
    void deniesLeaseToMemberAtOldEpochAndIgnoresNonMembers() {
        report(N2, 71, STABLE.epoch(), SECOND);
        report(NON_MEMBER, 72, JOINING.epoch(), SECOND);
        assertThat(confirm(JOINING, SECOND))
                .singleElement()
                .satisfies(reply -> {
                    assertThat(reply.to()).isEqualTo(N2);
                    assertThat(reply.grant().isGranted()).isFalse();
                    assertThat(reply.grant().epoch()).isEqualTo(JOINING.epoch());
                });
    }

    @Test
    void repliesToOldestAndNewestPendingReportOfMember() {
        report(N1, 71, STABLE.epoch(), SECOND);
        report(N1, 72, STABLE.epoch(), 2 * SECOND);
        report(N1, 73, STABLE.epoch(), 3 * SECOND);
        assertThat(confirm(STABLE, 3 * SECOND))
                .extracting(reply -> reply.grant().reportNumber())
                .containsExactly(71L);
        assertThat(confirm(STABLE, 3 * SECOND))
                .extracting(reply -> reply.grant().reportNumber())
                .containsExactly(73L);
    }

    @Test
    void cannotAdvanceBeforeLeadingForFullLeaseTerm() {
        confirm(STABLE, 0);
        long earlyNanos = 10 * SECOND;
        report(N1, 71, STABLE.epoch(), earlyNanos);
        report(N2, 72, STABLE.epoch(), earlyNanos);
        confirm(STABLE, earlyNanos);
        assertThat(grantor.canAdvanceRing(STABLE, earlyNanos, 0)).isFalse();
        assertThat(grantor.canAdvanceRing(STABLE, 11 * SECOND, 0)).isTrue();
    }

    /** After the confirmed time, another leader may have granted leases for an older epoch. */
    @Test
    void cannotAdvanceFromEpochAdoptedAfterLastConfirmation() {
        confirm(STABLE, 0);
        assertThat(grantor.canAdvanceRing(STABLE, 30 * SECOND, 30 * SECOND + 1)).isFalse();
        assertThat(grantor.canAdvanceRing(STABLE, 30 * SECOND, 30 * SECOND)).isTrue();
    }

    @Test
    void newLeadershipTermDiscardsEarlierReports() {
        confirm(STABLE, 0);
        report(N1, 71, STABLE.epoch(), 20 * SECOND);
        confirm(STABLE, 20 * SECOND);
        assertThat(grantor.transfers()).containsOnlyKeys(N1);
        assertThat(grantor.canAdvanceRing(STABLE, 20 * SECOND, 0)).isTrue();
        grantor.onLeadershipConfirmed(leadershipConfirmed(2, 40 * SECOND), STABLE, 0, 40 * SECOND);
        assertThat(grantor.transfers()).isEmpty();
        assertThat(grantor.canAdvanceRing(STABLE, 40 * SECOND, 0)).isFalse();
    }

    private int reportAndGetTotalFetchesLeft(NodeId member, int remainingFetches, long nowNanos) {
        TransferStatus status =
                new TransferStatus(JOINING.epoch(), remainingFetches, 0, 0, 0, 0, List.of());
        grantor.onReport(member, new RingReport(nowNanos, status), nowNanos);
        return confirm(JOINING, nowNanos).getFirst().grant().transfers().fetchesLeft();
    }

    @Test
    void memberWithoutReportCountsAsHavingFetchedNothing() {
        SortedMap<NodeId, Integer> pendingReplicas = new PendingReplicaCounts().countsFor(JOINING);
        assertThat(pendingReplicas).containsKey(N3);
        int totalFetches = pendingReplicas.values().stream().mapToInt(Integer::intValue).sum();
        int fetchesOfOthers = totalFetches - pendingReplicas.getOrDefault(N1, 0);
        assertThat(reportAndGetTotalFetchesLeft(N1, 0, SECOND))
                .isEqualTo(fetchesOfOthers)
                .isPositive();
        assertThat(reportAndGetTotalFetchesLeft(N3, 5, 2 * SECOND))
                .isEqualTo(fetchesOfOthers - pendingReplicas.getOrDefault(N3, 0) + 5);
        assertThat(reportAndGetTotalFetchesLeft(N2, 0, 3 * SECOND)).isEqualTo(5);
        assertThat(reportAndGetTotalFetchesLeft(N3, 0, 4 * SECOND)).isZero();
        assertThat(new PendingReplicaCounts().countsFor(JOINING.advance())).isEmpty();
    }

    @Test
    void grantAnnouncesEpochOnceAllMembersHaveReachedIt() {
        confirm(STABLE, 0);
        report(N1, 71, JOINING.epoch(), 20 * SECOND);
        report(N2, 72, STABLE.epoch(), 20 * SECOND);
        assertThat(confirm(STABLE, 20 * SECOND)).hasSize(2);
        report(N1, 73, JOINING.epoch(), 21 * SECOND);
        assertThat(confirm(JOINING, 21 * SECOND).getFirst().grant().epochReachedByAll())
                .isNotEqualTo(JOINING.epoch());
        report(N2, 74, JOINING.epoch(), 22 * SECOND);
        assertThat(confirm(JOINING, 22 * SECOND).getFirst().grant().epochReachedByAll())
                .isEqualTo(JOINING.epoch());
    }
}
