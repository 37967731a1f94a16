package coterie.cluster.membership;

import static coterie.cluster.membership.RingTestCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.LeaseMetadata;
import coterie.cluster.metadata.MemberAddress;
import coterie.consensus.Voters;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.RingChange;
import coterie.ring.property.Property;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RingControllerTest {

    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");
    private static final NodeId N4 = new NodeId("n4");
    private static final NodeId N5 = new NodeId("n5");

    private static Membership membership(RingTestCluster cluster, NodeId node) {
        ClusterMetadata state = cluster.node(node).metadataLog.state();
        assertThat(state).isNotNull();
        return state.membership();
    }

    private static NodeId leader(RingTestCluster cluster) {
        NodeId leader = cluster.node(N1).metadataLog.view().leader();
        assertThat(leader).isNotNull();
        return leader;
    }

    private static NodeId nodeOtherThan(NodeId node) {
        return node.equals(N1) ? N2 : N1;
    }

    private static List<PendingRingChange.Step> steps(RingTestCluster cluster) {
        return cluster.membershipHistory.stream()
                .filter(membership -> membership.pendingChange() != null)
                .map(membership -> membership.pendingChange().step())
                .toList();
    }

    /**
     * A cluster in which all initial members hold leases, and the leader has led for a full lease
     * term.
     */
    private static RingTestCluster stableCluster(long seed, int initialMembers) {
        RingTestCluster cluster = new RingTestCluster(seed, initialMembers);
        cluster.advanceNanos(25 * SECOND);
        cluster.runningNodes
                .values()
                .forEach(runningNode -> assertThat(runningNode.mayServeStrict()).isTrue());
        return cluster;
    }

    private static int countTicksDuring(RingTestCluster cluster, NodeId node, long nanos) {
        int before = cluster.node(node).reachabilityChecks;
        cluster.advanceNanos(nanos);
        return (cluster.node(node).reachabilityChecks - before)
                / membership(cluster, node).states().size();
    }

    @Test
    void controllerTicksSlowlyWhenIdleAndQuicklyWhileMemberIsUnreachable() {
        RingTestCluster cluster = stableCluster(13, 5);
        NodeId follower = nodeOtherThan(leader(cluster));
        assertThat(countTicksDuring(cluster, follower, 10 * SECOND)).as("idle").isBetween(19, 21);

        cluster.crash(N5);
        cluster.node(follower).controller.onReachabilityChanged();
        assertThat(countTicksDuring(cluster, follower, SECOND))
                .as("while a member is unreachable")
                .isBetween(9, 11);

        cluster.start(N5);
        cluster.advanceNanos(5 * SECOND);
        assertThat(countTicksDuring(cluster, follower, 10 * SECOND))
                .as("idle again")
                .isBetween(19, 21);
    }

    @Test
    void initialMembersNeedNoLeaseUntilFirstGrant() {
        RingTestCluster cluster = new RingTestCluster(12, 3);
        cluster.crash(N3);
        cluster.advanceNanos(20 * SECOND);
        assertThat(cluster.node(N1).mayServeStrict())
                .as("two of three initial members are connected")
                .isTrue();
        cluster.start(N3);
        cluster.advanceNanos(10 * SECOND);
        assertThat(cluster.node(N1).mayServeStrict()).isTrue();
        cluster.crash(N2);
        cluster.crash(N3);
        cluster.advanceNanos(20 * SECOND);
        assertThat(cluster.node(N1).mayServeStrict())
                .as("without a majority, after its first lease")
                .isFalse();
        cluster.crash(N1);
        cluster.start(N1);
        cluster.advanceNanos(20 * SECOND);
        assertThat(cluster.node(N1).mayServeStrict())
                .as("without a majority, after a restart")
                .isFalse();
    }

    @Test
    void joinRunsAllStepsAndNewMemberBecomesVoter() {
        RingTestCluster cluster = stableCluster(1, 2);
        assertThat(cluster.node(N1).metadataLog.view().voters()).containsExactly(N1);
        cluster.propose(N1, new RingChange.Join(Member.of(N3)));
        cluster.advanceNanos(SECOND);
        cluster.startAndCatchUp(N3, N2);
        cluster.advanceNanos(60 * SECOND);
        assertThat(steps(cluster))
                .containsExactly(PendingRingChange.Step.BEGIN, PendingRingChange.Step.SWITCH);
        Membership membership = membership(cluster, N1);
        assertThat(membership.epoch()).isEqualTo(new Epoch(4));
        assertThat(membership.states()).containsEntry(N3, MemberState.ACTIVE);
        assertThat(membership.pendingDrops()).isEmpty();
        assertThat(cluster.hasConvergedOn(membership)).isTrue();
        assertThat(cluster.node(N3).mayServeStrict()).isTrue();
        assertThat(cluster.node(N1).metadataLog.view().voters()).containsExactly(N1, N2, N3);
    }

    @Test
    void aStandbyJoinsInOneEpoch() {
        RingTestCluster cluster = stableCluster(2, 3);
        cluster.propose(N1, new RingChange.Join(new Member(N4, Member.DEFAULT_ZONE, 0)));
        cluster.advanceNanos(SECOND);
        cluster.startAndCatchUp(N4, N2);
        cluster.advanceNanos(30 * SECOND);
        assertThat(steps(cluster)).isEmpty();
        assertThat(membership(cluster, N4).epoch()).isEqualTo(new Epoch(2));
        assertThat(cluster.node(N4).mayServeStrict()).isTrue();
    }

    @Test
    void leaveCompletesOnlyAfterHandoverAndVoterReplacement() {
        RingTestCluster cluster = stableCluster(3, 4);
        cluster.areHandoversStalled = true;
        cluster.propose(N1, new RingChange.Leave(N3, false));
        cluster.advanceNanos(60 * SECOND);
        assertThat(membership(cluster, N1).epoch()).isEqualTo(new Epoch(3));
        assertThat(cluster.node(N1).metadataLog.view().voters()).containsExactly(N1, N2, N4);
        cluster.areHandoversStalled = false;
        cluster.advanceNanos(30 * SECOND);
        Membership membership = membership(cluster, N1);
        assertThat(membership.formerMembers()).containsExactly(N3);
        assertThat(membership.pendingChange()).isNull();
        assertThat(membership.pendingDrops()).isEmpty();
    }

    @Test
    void readsUseOldRingUntilFetchesComplete() {
        RingTestCluster cluster = stableCluster(4, 4);
        cluster.areFetchesStalled = true;
        cluster.propose(N1, new RingChange.Leave(N4, false));
        cluster.advanceNanos(60 * SECOND);
        assertThat(membership(cluster, N1).epoch()).isEqualTo(new Epoch(2));
        cluster.areFetchesStalled = false;
        cluster.advanceNanos(60 * SECOND);
        assertThat(membership(cluster, N1).formerMembers()).containsExactly(N4);
    }

    @Test
    void deadMemberIsRemovedAfterItsLeaseExpires() {
        RingTestCluster cluster = stableCluster(5, 5);
        cluster.crash(N5);
        cluster.propose(N1, new RingChange.Remove(N5, false));
        cluster.advanceNanos(5 * SECOND);
        assertThat(membership(cluster, N1).epoch()).isEqualTo(new Epoch(2));
        cluster.advanceNanos(30 * SECOND);
        Membership membership = membership(cluster, N1);
        assertThat(membership.formerMembers()).containsExactly(N5);
        assertThat(membership.pendingChange()).isNull();
    }

    @Test
    void ringChangeWaitsUntilLeaseOfIsolatedMemberExpires() {
        RingTestCluster cluster = stableCluster(6, 5);
        cluster.isolatedNodes.add(N5);
        cluster.propose(N1, new RingChange.Leave(N4, false));
        cluster.advanceNanos(4 * SECOND);
        assertThat(cluster.node(N5).mayServeStrict()).isTrue();
        assertThat(membership(cluster, N1).epoch()).isEqualTo(new Epoch(2));
        cluster.advanceNanos(30 * SECOND);
        assertThat(cluster.node(N5).mayServeStrict()).isFalse();
        assertThat(cluster.node(N5).epoch()).isEqualTo(Epoch.FIRST);
        cluster.isolatedNodes.clear();
        cluster.advanceNanos(60 * SECOND);
        assertThat(cluster.node(N5).mayServeStrict()).isTrue();
        assertThat(membership(cluster, N5).formerMembers()).containsExactly(N4);
    }

    @Test
    void newLeaderWaitsOneLeaseTermBeforeContinuingRingChange() {
        RingTestCluster cluster = stableCluster(7, 5);
        cluster.areFetchesStalled = true;
        cluster.propose(N1, new RingChange.Leave(N5, false));
        cluster.advanceNanos(8 * SECOND);
        NodeId leader = leader(cluster);
        NodeId other = nodeOtherThan(leader);
        cluster.areFetchesStalled = false;
        cluster.crash(leader);
        cluster.advanceNanos(9 * SECOND);
        assertThat(membership(cluster, other).epoch()).isEqualTo(new Epoch(2));
        cluster.start(leader);
        cluster.advanceNanos(60 * SECOND);
        assertThat(membership(cluster, other).formerMembers()).containsExactly(N5);
    }

    @Test
    void leavingLeaderIsReplacedAsVoterAndChangeCompletes() {
        RingTestCluster cluster = stableCluster(8, 4);
        NodeId leader = leader(cluster);
        NodeId other = nodeOtherThan(leader);
        cluster.propose(other, new RingChange.Leave(leader, false));
        cluster.advanceNanos(90 * SECOND);
        assertThat(membership(cluster, other).formerMembers()).containsExactly(leader);
        assertThat(membership(cluster, other).pendingChange()).isNull();
        assertThat(cluster.node(other).metadataLog.view().voters()).hasSize(3);
    }

    /** Otherwise the cluster would keep a voter that is no longer a member. */
    @Test
    void cancelledChangeWaitsUntilJoiningNodeIsNoLongerVoter() {
        RingTestCluster cluster = stableCluster(12, 3);
        cluster.areHandoversStalled = true;
        cluster.propose(N1, new RingChange.Replace(N3, Member.of(N4), false));
        cluster.advanceNanos(SECOND);
        cluster.startAndCatchUp(N4, N2);
        cluster.advanceNanos(60 * SECOND);
        assertThat(cluster.node(N1).metadataLog.view().voters()).containsExactly(N1, N2, N3);
        // The leader does this only just before the last step.
        MetadataLog log = cluster.node(cluster.node(N1).metadataLog.view().leader()).metadataLog;
        Voters replaced = Voters.EMPTY;
        for (NodeId voter : List.of(N1, N2)) {
            replaced = replaced.with(voter, log.voters().incarnationOf(voter));
        }
        log.proposeVoters(replaced.with(N4, log.incarnationOf(N4)), 5 * SECOND);
        cluster.advanceNanos(30 * SECOND);
        assertThat(cluster.node(N1).metadataLog.view().voters()).containsExactly(N1, N2, N4);

        cluster.crash(N3);
        cluster.propose(N1, new Command.Cancel());
        cluster.advanceNanos(28 * SECOND);
        assertThat(membership(cluster, N1).pendingChange()).isNotNull();

        cluster.start(N3);
        cluster.advanceNanos(60 * SECOND);
        assertThat(membership(cluster, N1).pendingChange()).isNull();
        assertThat(cluster.node(N1).metadataLog.view().voters()).containsExactly(N1, N2, N3);
    }

    @Test
    void cancelledChangeReversesItsSteps() {
        RingTestCluster cluster = stableCluster(9, 4);
        cluster.areHandoversStalled = true;
        cluster.propose(N1, new RingChange.Leave(N4, false));
        cluster.advanceNanos(60 * SECOND);
        assertThat(membership(cluster, N1).epoch()).isEqualTo(new Epoch(3));
        cluster.propose(N2, new Command.Cancel());
        cluster.advanceNanos(30 * SECOND);
        Membership membership = membership(cluster, N1);
        assertThat(membership.epoch()).isEqualTo(new Epoch(5));
        assertThat(membership.pendingChange()).isNull();
        assertThat(membership.formerMembers()).isEmpty();
        assertThat(membership.pendingDrops()).isNotEmpty();
        cluster.areHandoversStalled = false;
        cluster.advanceNanos(30 * SECOND);
        assertThat(membership(cluster, N1).pendingDrops()).isEmpty();
    }

    @Test
    void deadVoterIsReplacedByHealthyMember() {
        RingTestCluster cluster = stableCluster(10, 5);
        cluster.crash(N3);
        cluster.advanceNanos(25 * SECOND);
        assertThat(cluster.node(N1).metadataLog.view().voters()).contains(N3);
        cluster.advanceNanos(40 * SECOND);
        assertThat(cluster.node(N1).metadataLog.view().voters()).containsExactly(N1, N2, N4);
    }

    @Test
    void memberThatLostItsDiskNeverBecomesVoterUnderOldIncarnation() {
        for (long seed = 1; seed <= 12; seed++) {
            RingTestCluster cluster = stableCluster(seed, 4);
            long oldIncarnation = cluster.node(N4).metadataLog.incarnationOf(N4);
            cluster.wipe(N4);
            cluster.startAndCatchUp(N4, nodeOtherThan(leader(cluster)));

            cluster.propose(N1, new RingChange.Leave(N3, false));

            MetadataLog log = cluster.node(N1).metadataLog;
            for (int step = 0; step < 60_000 && !log.voters().contains(N4); step++) {
                cluster.advanceNanos(SECOND / 1_000);
            }
            assertThat(log.voters().incarnationOf(N4))
                    .as("seed %d", seed)
                    .isNotEqualTo(oldIncarnation)
                    .isEqualTo(cluster.node(N4).metadataLog.incarnationOf(N4));
        }
    }

    @Test
    void leaderPausedForAMinuteDoesNotAdvanceChangePrematurely() {
        RingTestCluster cluster = stableCluster(11, 5);
        NodeId leader = leader(cluster);
        NodeId other = nodeOtherThan(leader);
        cluster.node(leader).environment.pause(60 * SECOND);
        cluster.advanceNanos(20 * SECOND);
        cluster.propose(other, new RingChange.Leave(N5, false));
        cluster.advanceNanos(120 * SECOND);
        assertThat(membership(cluster, leader).formerMembers()).containsExactly(N5);
    }

    /**
     * Under random faults, the invariants of {@link RingTestCluster} hold, and every ring change
     * eventually ends.
     */
    @Test
    @Tag("ci")
    @Tag("properties")
    void changesCompleteAndQuorumsIntersectDespiteCrashesPartitionsAndPauses() {
        Property.forAll(
                40,
                random -> random.nextLong(),
                seed -> {
                    RingTestCluster cluster = new RingTestCluster(seed, 5);
                    SplittableRandom random = new SplittableRandom(seed);
                    int nextId = 6;
                    List.copyOf(cluster.runningNodes.keySet())
                            .forEach(node -> cluster.replaceDisk(node, 0));
                    cluster.advanceNanos(20 * SECOND);
                    for (int i = 0; i < 40; i++) {
                        nextId = performRandomAction(cluster, random, nextId);
                        cluster.advanceNanos(random.nextLong(8 * SECOND));
                    }
                    healAndAssertConvergence(cluster);
                });
    }

    private static int performRandomAction(
            RingTestCluster cluster, SplittableRandom random, int nextId) {
        List<NodeId> running = List.copyOf(cluster.runningNodes.keySet());
        NodeId anyNode = running.get(random.nextInt(running.size()));
        Membership membership = cluster.membershipHistory.getLast();
        List<NodeId> members = List.copyOf(membership.states().keySet());
        NodeId member = members.get(random.nextInt(members.size()));
        cluster.network.setFaults(random.nextInt(3) == 0 ? 0.1 : 0, 0);
        switch (random.nextInt(11)) {
            case 0 -> cluster.propose(anyNode, new RingChange.Leave(member, false));
            case 1 -> {
                NodeId joiner = new NodeId("n" + nextId);
                cluster.propose(anyNode, new RingChange.Join(Member.of(joiner)));
                cluster.startAndCatchUp(joiner, anyNode);
                cluster.replaceDisk(joiner, 0);
                return nextId + 1;
            }
            case 2 ->
                    cluster.propose(
                            anyNode, new RingChange.Reshape(member(membership, member, random)));
            case 3 -> cluster.propose(anyNode, new Command.Cancel());
            case 4 -> {
                if (running.size() > 4) {
                    cluster.crash(anyNode);
                }
            }
            case 5 -> members.forEach(node -> startIfDown(cluster, node));
            case 6 -> {
                if (cluster.isolatedNodes.size() < 2) {
                    cluster.isolatedNodes.add(anyNode);
                }
            }
            case 7 -> cluster.isolatedNodes.clear();
            case 8 -> cluster.node(anyNode).environment.pause(random.nextLong(40 * SECOND));
            case 9 -> cluster.replaceDisk(member, random.nextLong());
            default -> cluster.propose(anyNode, new RingChange.Remove(member, false));
        }
        return nextId;
    }

    private static Member member(Membership membership, NodeId id, SplittableRandom random) {
        Member member = membership.member(id);
        assertThat(member).isNotNull();
        return new Member(id, member.zone(), 1 + random.nextInt(3));
    }

    private static void startIfDown(RingTestCluster cluster, NodeId node) {
        if (!cluster.runningNodes.containsKey(node)) {
            cluster.start(node);
        }
    }

    private static void healAndAssertConvergence(RingTestCluster cluster) {
        cluster.network.setFaults(0, 0);
        cluster.isolatedNodes.clear();
        cluster.advanceNanos(45 * SECOND);
        for (int i = 0; i < 3; i++) {
            List<NodeId> members =
                    List.copyOf(cluster.membershipHistory.getLast().states().keySet());
            members.forEach(node -> startIfDown(cluster, node));
            cluster.advanceNanos(60 * SECOND);
        }
        NodeId anyNode = cluster.membershipHistory.getLast().ring().members().getFirst().id();
        Membership finalMembership = membership(cluster, anyNode);
        assertThat(finalMembership.pendingChange()).isNull();
        assertThat(finalMembership.pendingDrops()).isEmpty();
        assertThat(cluster.hasConvergedOn(finalMembership)).isTrue();
        for (NodeId member : finalMembership.states().keySet()) {
            assertThat(cluster.node(member).registration.isRegistered())
                    .isEqualTo(cluster.diskIds.containsKey(member));
        }
    }

    private static void restartWithLease(RingTestCluster cluster, NodeId node, long nanos) {
        cluster.crash(node);
        cluster.leaseNanos.put(node, nanos);
        cluster.start(node);
        cluster.advanceNanos(20 * SECOND);
    }

    /** The fixture throws as soon as a member serves with an outdated ring. */
    private static RingTestCluster removeMemberWithLongerLeaseSetting(boolean withFault) {
        RingTestCluster cluster = stableCluster(21, 5);
        restartWithLease(cluster, N5, 120 * SECOND);
        cluster.usesLocalLeaseSetting = withFault;

        cluster.isolatedNodes.add(N5);
        cluster.propose(N1, new RingChange.Remove(N5, true));
        cluster.advanceNanos(40 * SECOND);
        return cluster;
    }

    @Test
    void memberWithLongerLeaseSettingStopsServingBeforeRingAdvances() {
        RingTestCluster cluster = removeMemberWithLongerLeaseSetting(false);

        assertThat(membership(cluster, N1).formerMembers()).containsExactly(N5);
        assertThat(cluster.node(N5).mayServeStrict()).isFalse();
    }

    @Test
    void plantedFaultOfUsingLocalLeaseSettingIsDetected() {
        assertThatThrownBy(() -> removeMemberWithLongerLeaseSetting(true))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("n5 still serves an earlier epoch");
    }

    @Test
    void aRollingRestartChangesTheLeaseOfTheWholeCluster() {
        RingTestCluster cluster = stableCluster(22, 3);
        assertThat(cluster.node(N1).metadataLog.state().lease())
                .as("with default settings")
                .isEqualTo(LeaseMetadata.DEFAULT);

        for (long nanos : List.of(40 * SECOND, 3 * SECOND)) {
            List.of(N1, N2, N3).forEach(node -> restartWithLease(cluster, node, nanos));
            cluster.advanceNanos(60 * SECOND);
            assertThat(cluster.node(N1).metadataLog.state().lease())
                    .isEqualTo(new LeaseMetadata(nanos, nanos));

            cluster.isolatedNodes.add(N3);
            cluster.advanceNanos(nanos / 2);
            assertThat(cluster.node(N3).mayServeStrict()).isTrue();
            cluster.advanceNanos(nanos / 2);
            assertThat(cluster.node(N3).mayServeStrict()).isFalse();
            cluster.isolatedNodes.clear();
        }
    }

    private static RingTestCluster removeWhileTwoAreDead(NodeId... removed) {
        RingTestCluster cluster = stableCluster(23, 5);
        cluster.crash(N4);
        cluster.crash(N5);

        cluster.propose(
                N1,
                RingChange.of(
                        Stream.of(removed)
                                .<RingChange>map(node -> new RingChange.Remove(node, false))
                                .toList()));
        cluster.advanceNanos(60 * SECOND);
        return cluster;
    }

    @Test
    void twoDeadMembersAreRemovedInOneChange() {
        RingTestCluster cluster = removeWhileTwoAreDead(N4, N5);

        assertThat(membership(cluster, N1).formerMembers()).containsExactly(N4, N5);
        assertThat(steps(cluster))
                .containsExactly(PendingRingChange.Step.BEGIN, PendingRingChange.Step.SWITCH);
    }

    @Test
    void removingOnlyOneOfTwoDeadMembersStallsAtFirstStep() {
        RingTestCluster cluster = removeWhileTwoAreDead(N4);

        assertThat(steps(cluster)).containsExactly(PendingRingChange.Step.BEGIN);
    }

    /**
     * All three voters start in one zone, which fails after two other members have moved to other
     * zones.
     */
    private static boolean survivesTheLossOfTheFirstZone(boolean withFault) {
        RingTestCluster cluster = stableCluster(24, 5);
        cluster.nonVotersSeemUnreachable = withFault;
        cluster.propose(N1, new Command.SetMember(N4, null, "b"));
        cluster.advanceNanos(60 * SECOND);
        cluster.propose(N1, new Command.SetMember(N5, null, "c"));
        cluster.advanceNanos(60 * SECOND);

        List.of(N1, N2, N3).forEach(cluster::crash);
        cluster.advanceNanos(30 * SECOND);
        return cluster.node(N4).mayServeStrict() && cluster.node(N5).mayServeStrict();
    }

    @Test
    void votersSpreadOverZonesSoThatClusterSurvivesZoneFailure() {
        assertThat(survivesTheLossOfTheFirstZone(false)).isTrue();
    }

    @Test
    void plantedFaultOfKeepingVotersInOneZoneIsDetected() {
        assertThat(survivesTheLossOfTheFirstZone(true)).isFalse();
    }

    @Test
    void startupProposalsCommitAddressZonesAndClusterId() {
        RingTestCluster cluster = stableCluster(25, 3);
        MemberAddress address = new MemberAddress(new HostPort("moved", 9101), null);
        cluster.isolatedNodes.add(N3);
        cluster.runningNodes.forEach((node, runningNode) -> {
            var proposals =
                    new StartupProposals(node, runningNode.metadataLog, runningNode.environment);
            proposals.proposeZone("zone-" + node);
            proposals.proposeClusterId(ClusterId.of(List.of(node), 1));
        });
        new StartupProposals(N3, cluster.node(N3).metadataLog, cluster.node(N3).environment)
                .proposeAddress(address);
        cluster.advanceNanos(60 * SECOND);

        cluster.isolatedNodes.clear();
        cluster.advanceNanos(120 * SECOND);

        ClusterMetadata state = cluster.node(N1).metadataLog.state();
        assertThat(state.id()).isNotNull();
        assertThat(state.addresses()).containsEntry(N3, address);
        assertThat(state.membership().ring().members())
                .extracting(Member::zone)
                .containsExactly("zone-n1", "zone-n2", "zone-n3");
    }
}
