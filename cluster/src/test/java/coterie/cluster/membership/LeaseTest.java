package coterie.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.property.Property;
import java.util.List;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.junit.jupiter.api.Test;

class LeaseTest {

    private static final long SECOND = 1_000_000_000L;
    private static final LeaseTerm TERM = new LeaseTerm(10 * SECOND);
    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final Epoch OLD_EPOCH = new Epoch(4);
    private static final Epoch NEW_EPOCH = new Epoch(5);

    /** Random clock origins, clock rates and message delays for a member and the leader. */
    private record ClockScenario(
            long memberOrigin,
            double memberRate,
            long leaderOrigin,
            double leaderRate,
            long requestedAt,
            long delayToLeader,
            long delayToMember) {

        static ClockScenario from(SplittableGenerator random) {
            return new ClockScenario(
                    random.nextLong(),
                    random.nextDouble(0.99, 1.01),
                    random.nextLong(),
                    random.nextDouble(0.99, 1.01),
                    random.nextLong(100 * SECOND),
                    random.nextLong(20 * SECOND),
                    random.nextLong(20 * SECOND));
        }

        long memberClock(long time) {
            return memberOrigin + (long) (time * memberRate);
        }

        long leaderClock(long time) {
            return leaderOrigin + (long) (time * leaderRate);
        }
    }

    @Test
    void leaseExpiresForHolderBeforeLeaderDespiteClockDrift() {
        Property.forAll(
                20_000,
                ClockScenario::from,
                scenario -> {
                    Lease lease = new Lease(TERM, scenario.memberClock(0));
                    LeaseTable table = new LeaseTable(TERM, scenario.leaderClock(0));
                    table.recordRequest(
                            N1,
                            OLD_EPOCH,
                            scenario.leaderClock(
                                    scenario.requestedAt() + scenario.delayToLeader()));
                    lease.onGranted(scenario.memberClock(scenario.requestedAt()));
                    long receivedAt = scenario.requestedAt() + scenario.delayToLeader();
                    for (long time = receivedAt;
                            time < receivedAt + 25 * SECOND;
                            time += SECOND / 7) {
                        boolean canAdvance =
                                table.canAdvanceRing(
                                        List.of(N1), NEW_EPOCH, scenario.leaderClock(time));
                        assertThat(canAdvance && lease.isValid(scenario.memberClock(time)))
                                .isFalse();
                    }
                    assertThat(
                                    table.canAdvanceRing(
                                            List.of(N1),
                                            NEW_EPOCH,
                                            scenario.leaderClock(receivedAt + 11 * SECOND)))
                            .isTrue();
                });
    }

    @Test
    void leaseCountsFromRequestAndIsNotShortenedByLateReply() {
        Lease lease = new Lease(TERM, 0);
        assertThat(lease.isValid(1)).isFalse();
        lease.onGranted(5 * SECOND);
        assertThat(lease.isValid(14 * SECOND)).isTrue();
        assertThat(lease.isValid(15 * SECOND)).isFalse();
        lease.onGranted(2 * SECOND);
        assertThat(lease.isValid(14 * SECOND)).isTrue();
    }

    @Test
    void ringChangeWaitsForMembersWithLeaseAtOldEpoch() {
        LeaseTable table = new LeaseTable(TERM, 0);
        List<NodeId> members = List.of(N1, N2);
        table.recordRequest(N1, NEW_EPOCH, 3 * SECOND);
        assertThat(table.blockingNodes(members, NEW_EPOCH, 9 * SECOND)).containsExactly(N2);
        table.recordRequest(N2, OLD_EPOCH, 9 * SECOND);
        assertThat(table.blockingNodes(members, NEW_EPOCH, 18 * SECOND)).containsExactly(N2);
        assertThat(table.canAdvanceRing(members, NEW_EPOCH, 20 * SECOND)).isTrue();
        table.recordRequest(N2, NEW_EPOCH, 21 * SECOND);
        assertThat(table.canAdvanceRing(members, NEW_EPOCH, 21 * SECOND)).isTrue();
    }

    @Test
    void newLeaderWaitsForLeasesOfPreviousLeader() {
        LeaseTable table = new LeaseTable(TERM, 100 * SECOND);
        assertThat(table.canAdvanceRing(List.of(N1), NEW_EPOCH, 110 * SECOND)).isFalse();
        assertThat(table.canAdvanceRing(List.of(N1), NEW_EPOCH, 111 * SECOND)).isTrue();
        assertThat(table.haveEarlierLeasesExpired(110 * SECOND)).isFalse();
        assertThat(table.haveEarlierLeasesExpired(111 * SECOND)).isTrue();
    }

    @Test
    void formerMemberIsAwaitedUntilItsLeaseExpires() {
        LeaseTable table = new LeaseTable(TERM, 0);
        table.recordRequest(N1, OLD_EPOCH, 20 * SECOND);
        table.recordRequest(N2, NEW_EPOCH, 20 * SECOND);
        table.removeExpiredNonMembers(List.of(N2), 30 * SECOND);
        assertThat(table.blockingNodes(List.of(N2), NEW_EPOCH, 30 * SECOND)).containsExactly(N1);
        table.removeExpiredNonMembers(List.of(N2), 31 * SECOND);
        assertThat(table.blockingNodes(List.of(N1, N2), NEW_EPOCH, 31 * SECOND)).isEmpty();
    }
}
