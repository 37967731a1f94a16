package coterie.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.Voters;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class VoterSelectorTest {

    private final Set<NodeId> longUnreachable = new TreeSet<>();
    private final Set<NodeId> unreachable = new TreeSet<>();
    private final Set<NodeId> withUnknownIncarnation = new TreeSet<>();

    private final VoterSelector.MemberHealth health =
            new VoterSelector.MemberHealth() {
                @Override
                public boolean isLongUnreachable(NodeId member) {
                    return longUnreachable.contains(member);
                }

                @Override
                public boolean isReachable(NodeId member) {
                    return !longUnreachable.contains(member) && !unreachable.contains(member);
                }

                @Override
                public long incarnationOf(NodeId member) {
                    return withUnknownIncarnation.contains(member)
                            ? Voters.UNKNOWN_INCARNATION
                            : 1_000 + member.hashCode();
                }
            };

    private static NodeId node(int number) {
        return new NodeId("n" + number);
    }

    /** Members n1, n2, … in these zones. */
    private static Membership membersInZones(String... zones) {
        List<Member> members = new ArrayList<>();
        for (String zone : zones) {
            members.add(new Member(node(members.size() + 1), zone, 1));
        }
        return Membership.initial(Ring.initial(members, 16));
    }

    /** Members n1, n2, … in these regions, which are ordered by name after the home region. */
    private static Membership membersInRegions(String... regions) {
        List<Member> members = new ArrayList<>();
        for (String region : regions) {
            members.add(new Member(node(members.size() + 1), Member.DEFAULT_ZONE, 1, region));
        }
        return Membership.initial(Ring.initial(members, 16));
    }

    @Test
    void seatsReturnOneAtATimeUntilTheOlderOfTwoRegionsHasAMajority() {
        Membership membership =
                membersInRegions("east", "east", "east", "east", "home", "home", "home", "home");

        assertThat(selectVoters(membership, voters(1, 2, 3, 4, 5)))
                .containsExactly(node(2), node(3), node(4), node(5), node(6));
        assertThat(selectVoters(membership, voters(2, 3, 4, 5, 6)))
                .containsExactly(node(3), node(4), node(5), node(6), node(7));
        assertThat(selectVoters(membership, voters(3, 4, 5, 6, 7))).isNull();
        assertThat(selectVoters(membership, voters(4, 5, 6, 7, 8)))
                .containsExactly(node(1), node(4), node(6), node(7), node(8));
    }

    @Test
    void noneOfThreeRegionsKeepsAMajorityOfTheVoters() {
        Membership membership =
                membersInRegions("home", "home", "home", "east", "east", "west", "west");

        assertThat(selectVoters(membership, voters(1, 2, 3, 4, 5)))
                .containsExactly(node(2), node(3), node(4), node(5), node(6));
        assertThat(selectVoters(membership, voters(2, 3, 4, 5, 6))).isNull();
    }

    @Test
    void failedVoterKeepsItsSeatRatherThanMoveTheMajorityOutOfTheOlderRegion() {
        longUnreachable.add(node(3));

        assertThat(
                        selectVoters(
                                membersInRegions("home", "home", "home", "east", "east", "east"),
                                voters(1, 2, 3, 4, 5)))
                .isNull();
        assertThat(
                        selectVoters(
                                membersInRegions(
                                        "home", "home", "home", "east", "east", "east", "home"),
                                voters(1, 2, 3, 4, 5)))
                .containsExactly(node(1), node(2), node(4), node(5), node(7));
    }

    @Test
    void failedVoterOfTheYoungerRegionIsReplacedFromEitherRegion() {
        longUnreachable.add(node(5));

        for (Membership membership :
                List.of(
                        membersInRegions("home", "home", "home", "east", "east", "home"),
                        membersInRegions("home", "home", "east", "east", "east", "east"))) {
            assertThat(selectVoters(membership, voters(1, 2, 3, 4, 5)))
                    .containsExactly(node(1), node(2), node(3), node(4), node(6));
        }
    }

    @Test
    void outageOfOneOfThreeRegionsGivesNoOtherAMajority() {
        Membership membership =
                membersInRegions("home", "home", "home", "east", "east", "west", "west");
        longUnreachable.addAll(List.of(node(4), node(5)));

        assertThat(selectVoters(membership, voters(1, 2, 4, 5, 6)))
                .containsExactly(node(1), node(2), node(4), node(6), node(7));
        assertThat(selectVoters(membership, voters(1, 2, 4, 6, 7))).isNull();
    }

    private static Voters voters(int... numbers) {
        Voters voters = Voters.EMPTY;
        for (int number : numbers) {
            voters = voters.with(node(number), number);
        }
        return voters;
    }

    private @Nullable List<NodeId> selectVoters(Membership membership, Voters currentVoters) {
        Voters selected = VoterSelector.selectIfChanged(membership, currentVoters, 5, health, true);
        return selected == null ? null : selected.nodes();
    }

    @Test
    void voterCountIsLargestOddNumberUpToLimit() {
        assertThat(selectVoters(membersInZones("a", "a"), voters(1))).isNull();
        assertThat(selectVoters(membersInZones("a", "a", "a"), voters(1)))
                .containsExactly(node(1), node(2), node(3));
        assertThat(selectVoters(membersInZones("a", "a", "a", "a"), voters(1, 2, 3))).isNull();
        assertThat(selectVoters(membersInZones("a", "a", "a", "a", "a"), voters(1, 2, 3)))
                .hasSize(5);
        assertThat(
                        selectVoters(
                                membersInZones("a", "a", "a", "a", "a", "a"),
                                voters(1, 2, 3, 4, 5)))
                .isNull();
        assertThat(
                        VoterSelector.selectIfChanged(
                                membersInZones("a", "a", "a", "a", "a"),
                                voters(1, 2, 3),
                                3,
                                health,
                                true))
                .isNull();
    }

    private static Membership withStandbys(int owners, int standbys) {
        return Membership.initial(
                Ring.initial(
                        IntStream.rangeClosed(1, owners + standbys)
                                .mapToObj(i -> Member.of(node(i)).withWeight(i <= owners ? 1 : 0))
                                .toList(),
                        8));
    }

    @Test
    void logOutlastsTheLossOfAllStandbysAndOneMember() {
        assertThat(selectVoters(withStandbys(1, 2), voters(1))).isNull();
        assertThat(selectVoters(withStandbys(2, 3), voters(1))).hasSize(3);
        assertThat(selectVoters(withStandbys(3, 2), voters(1, 2, 3))).isNull();
        assertThat(selectVoters(withStandbys(4, 2), voters(1, 2, 3)))
                .containsExactly(node(1), node(2), node(3), node(4), node(5));
    }

    @Test
    void standbyVotesForAFailedMemberUntilItReturns() {
        longUnreachable.add(node(3));
        assertThat(selectVoters(withStandbys(3, 1), voters(1, 2, 3)))
                .containsExactly(node(1), node(2), node(4));
        assertThat(selectVoters(withStandbys(3, 1), voters(1, 2, 4))).isNull();

        longUnreachable.clear();

        assertThat(selectVoters(withStandbys(3, 1), voters(1, 2, 4)))
                .containsExactly(node(1), node(2), node(3));
    }

    @Test
    void newVotersComeFromZonesWithFewestVoters() {
        assertThat(selectVoters(membersInZones("a", "a", "a", "b", "c"), voters(1)))
                .containsExactly(node(1), node(2), node(3), node(4), node(5));
        Voters selected =
                VoterSelector.selectIfChanged(
                        membersInZones("a", "a", "a", "b", "c"), voters(1), 3, health, true);
        assertThat(selected).isNotNull();
        assertThat(selected.nodes()).containsExactly(node(1), node(4), node(5));
    }

    @Test
    void existingVotersKeepIncarnationAndNewVotersUseReportedIncarnation() {
        Voters selected =
                VoterSelector.selectIfChanged(
                        membersInZones("a", "a", "a"), voters(2), 3, health, true);
        assertThat(selected).isNotNull();
        assertThat(selected.incarnationOf(node(2))).isEqualTo(2);
        assertThat(selected.incarnationOf(node(3))).isEqualTo(health.incarnationOf(node(3)));
    }

    @Test
    void unreachableVoterIsReplacedOnlyIfHealthyMemberIsAvailable() {
        longUnreachable.add(node(2));
        assertThat(selectVoters(membersInZones("a", "a", "a"), voters(1, 2, 3))).isNull();
        Membership fourMembers = membersInZones("a", "a", "a", "a");
        assertThat(selectVoters(fourMembers, voters(1, 2, 3)))
                .containsExactly(node(1), node(3), node(4));
        unreachable.add(node(4));
        assertThat(selectVoters(fourMembers, voters(1, 2, 3))).isNull();
        unreachable.clear();
        withUnknownIncarnation.add(node(4));
        assertThat(selectVoters(fourMembers, voters(1, 2, 3))).isNull();
    }

    @Test
    void votersChangeOnlyInSwitchStepOfRingChange() {
        Membership leaving = change(new RingChange.Leave(node(3), true), "a", "a", "a", "a");
        assertThat(selectVoters(leaving, voters(1, 2, 3))).isNull();
        assertThat(selectVoters(leaving.advance(), voters(1, 2, 3)))
                .containsExactly(node(1), node(2), node(4));
        Membership joining = change(new RingChange.Join(Member.of(node(3))), "a", "a");
        assertThat(selectVoters(joining, voters(1))).isNull();
        assertThat(selectVoters(joining.advance(), voters(1))).hasSize(3);
        Membership leavingSmallCluster = change(new RingChange.Leave(node(3), true), "a", "a", "a");
        assertThat(selectVoters(leavingSmallCluster, voters(1, 2, 3))).isNull();
        assertThat(selectVoters(leavingSmallCluster.advance(), voters(1, 2, 3)))
                .containsExactly(node(1));
    }

    @Test
    void voterCountStaysConstantWhileMemberIsReplaced() {
        for (boolean isDead : List.of(false, true)) {
            Membership replacing =
                    change(
                            new RingChange.Replace(node(3), Member.of(node(4)), isDead),
                            "a",
                            "a",
                            "a");
            assertThat(selectVoters(replacing, voters(1, 2, 3))).isNull();
            assertThat(selectVoters(replacing.advance(), voters(1, 2, 3)))
                    .containsExactly(node(1), node(2), node(4));
        }
    }

    @Test
    void cancelledChangeRestoresOriginalVoters() {
        RingChange replacement = new RingChange.Replace(node(3), Member.of(node(4)), false);
        Membership switching = change(replacement, "a", "a", "a").advance();
        Membership cancelled = ((RingChangeResult.Accepted) switching.cancel()).newMembership();

        assertThat(selectVoters(cancelled, voters(1, 2, 4)))
                .containsExactly(node(1), node(2), node(3));
    }

    private static Membership change(RingChange change, String... zones) {
        return ((RingChangeResult.Accepted) membersInZones(zones).propose(change, 1))
                .newMembership();
    }

    @Test
    void votersDoNotChangeDuringBootstrap() {
        Voters initial = Voters.initial(List.of(node(1)));
        assertThat(selectVoters(membersInZones("a", "a", "a"), initial)).isNull();
    }

    @Test
    void votersAreReplacedOneByOneUntilNoZoneHasMajority() {
        Membership nineMembers = membersInZones("a", "a", "a", "a", "a", "b", "b", "c", "c");

        assertThat(selectVoters(nineMembers, voters(1, 2, 3, 4, 5)))
                .containsExactly(node(2), node(3), node(4), node(5), node(6));
        assertThat(selectVoters(nineMembers, voters(2, 3, 4, 5, 6)))
                .containsExactly(node(3), node(4), node(5), node(6), node(8));
        assertThat(selectVoters(nineMembers, voters(3, 4, 5, 6, 8)))
                .containsExactly(node(4), node(5), node(6), node(7), node(8));
        assertThat(selectVoters(nineMembers, voters(4, 5, 6, 7, 8))).isNull();
    }

    @Test
    void votersDoNotChangeIfAnotherZoneWouldGainMajority() {
        assertThat(
                        selectVoters(
                                membersInZones("a", "a", "a", "b", "b", "b"),
                                voters(1, 2, 3, 4, 5)))
                .isNull();
    }

    @Test
    void unreachableMemberDoesNotBecomeVoter() {
        unreachable.add(node(6));

        assertThat(
                        selectVoters(
                                membersInZones("a", "a", "a", "b", "b", "c"),
                                voters(1, 2, 3, 4, 5)))
                .isNull();
    }
}
