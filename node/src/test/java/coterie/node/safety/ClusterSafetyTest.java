package coterie.node.safety;

import static coterie.node.testkit.ScriptedCluster.id;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.ClockStatus;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.status.Health;
import coterie.cluster.status.Lag;
import coterie.cluster.status.LagReport;
import coterie.cluster.status.StrongStatus;
import coterie.cluster.testkit.TestMetadata;
import coterie.node.safety.ClusterSafety.Response;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

class ClusterSafetyTest {
    private static final NodeId N1 = id("n1");
    private static final NodeId N2 = id("n2");
    private static final NodeId N3 = id("n3");

    private final FakeReport first = new FakeReport();
    private final FakeReport second = new FakeReport();
    private final SortedMap<NodeId, Response> responses =
            new TreeMap<>(Map.of(N1, responseWith(first), N2, responseWith(second)));
    private final SortedSet<Integer> replicaCounts = new TreeSet<>(List.of(3));
    private final List<Member> members =
            new ArrayList<>(Stream.of(N1, N2, N3).map(Member::of).toList());

    private Function<Membership, Membership> changes = Function.identity();

    private static Response responseWith(MemberSafety report) {
        return new Response(ReplicaState.OK, report, Health.HEALTHY);
    }

    private void fail(NodeId member, ReplicaState state) {
        responses.put(member, new Response(state, null, Health.HEALTHY));
    }

    private void addMembers(String region, int weight, String... names) {
        Stream.of(names)
                .forEach(name ->
                        members.add(new Member(id(name), Member.DEFAULT_ZONE, weight, region)));
    }

    private ClusterSafety assess() {
        members.forEach(
                member -> responses.putIfAbsent(member.id(), responseWith(new FakeReport())));
        return new ClusterSafety(
                changes.apply(Membership.initial(Ring.initial(members, 8))),
                replicaCounts,
                responses);
    }

    private void then(Function<Membership, RingChangeResult> step) {
        changes =
                changes.andThen(step)
                        .andThen(result -> ((RingChangeResult.Accepted) result).newMembership());
    }

    private void begin(RingChange change) {
        then(membership -> membership.propose(change, 3));
    }

    private void advance() {
        changes = changes.andThen(Membership::advance);
    }

    /** The number of partitions that the member stores before any change. */
    private long partitionsOf(NodeId member) {
        Ring ring = Ring.initial(members, 8);
        return ring.partitioner().all().stream()
                .filter(id -> ring.replicas(id).contains(member, 3))
                .count();
    }

    private void assertVerdict(Verdict verdict, Finding... findings) {
        assertThat(assess().findings()).containsExactly(findings);
        assertThat(assess().verdict()).isEqualTo(verdict);
    }

    private static Arguments fault(MemberFault fault, Consumer<FakeReport> change) {
        return Arguments.of(fault, change);
    }

    static Stream<Arguments> faults() {
        return Stream.of(
                fault(MemberFault.CORRUPT_SHARD, report -> report.hasCorruptShard = true),
                fault(MemberFault.LOST_DATA, report -> report.losses = report.unrepairedRows = 1),
                fault(MemberFault.CORRUPT_ROWS, report -> report.unrepairedRows = 1),
                fault(MemberFault.STOPPED_SHARD, report -> report.stoppedPartitions = Set.of(0)),
                fault(MemberFault.SICK_DISK, report -> report.health = Health.DISK_SLOW),
                fault(MemberFault.NOT_READY, report -> report.ready = false),
                fault(MemberFault.NOT_READY, report -> report.health = Health.STOPPING),
                fault(
                        MemberFault.UNCONFIRMED_DIRECTORY,
                        report -> report.awaitedMembers = List.of("n2")),
                fault(MemberFault.DIVERGED_UPDATES, report -> report.divergedUpdates = 1),
                fault(MemberFault.FULL_DISK, report -> report.full = true),
                fault(MemberFault.EXPIRED_CERTIFICATE, report -> report.certificateExpired = true),
                fault(MemberFault.HINTS, report -> report.hasHints = true),
                fault(
                        MemberFault.LOST_STRONG_KEYS,
                        report -> report.strong = new StrongStatus(0, 0, 1, 1)),
                fault(
                        MemberFault.FETCHING_STRONG_KEYS,
                        report -> report.strong = new StrongStatus(0, 0, 1, 0)),
                fault(
                        MemberFault.UNREPAIRED_STRONG_KEYS,
                        report -> report.strong = new StrongStatus(0, 1, 0, 0)),
                fault(
                        MemberFault.NO_CLUSTER_TIME,
                        report -> report.clock = new ClockStatus(true, false, 0, 0)),
                fault(
                        MemberFault.NO_CLUSTER_TIME,
                        report -> report.clock = new ClockStatus(false, true, 0, 0)),
                fault(
                        MemberFault.CLOCK_STEP,
                        report -> report.clock = new ClockStatus(false, false, -9, 0)),
                fault(
                        MemberFault.CLOCK_OFFSET,
                        report -> report.clock = new ClockStatus(false, false, 0, -9)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("faults")
    void eachFaultAloneMakesTheClusterUnsafe(MemberFault fault, Consumer<FakeReport> change) {
        assertVerdict(Verdict.SAFE);
        change.accept(first);

        assertVerdict(
                fault.name().startsWith("LOST") ? Verdict.AT_RISK : Verdict.DEGRADED,
                new Finding.Reported(N1, fault));
    }

    @Test
    void everyFaultHasACase() {
        assertThat(faults().map(arguments -> arguments.get()[0]))
                .containsAll(List.of(MemberFault.values()));
    }

    @ParameterizedTest
    @EnumSource
    void memberWithoutAReportIsNeverSafe(ReplicaState state) {
        assertThat(assess().isLagKnown()).isTrue();
        fail(N3, state);

        if (state == ReplicaState.OK || state == ReplicaState.FAILED) {
            assertVerdict(Verdict.UNKNOWN, new Finding.Unreported(N3));
        } else {
            assertVerdict(Verdict.DEGRADED, new Finding.Unreachable(N3, 8));
        }
        assertThat(assess().isLagKnown()).isFalse();
    }

    @Test
    void announcedDiskFaultExplainsOnlyALateReport() {
        responses.put(N3, new Response(ReplicaState.TIMEOUT, null, Health.DISK_HUNG));
        assertVerdict(Verdict.DEGRADED, new Finding.SickDisk(N3, Health.DISK_HUNG));

        responses.put(N3, new Response(ReplicaState.UNREACHABLE, null, Health.DISK_HUNG));
        assertVerdict(Verdict.DEGRADED, new Finding.Unreachable(N3, 8));
    }

    @Test
    void worstFindingComesFirstAndThenTheCauses() {
        addMembers("spare", 0, "a");
        fail(id("a"), ReplicaState.UNREACHABLE);
        Finding standby = new Finding.Unreachable(id("a"), 0);
        assertVerdict(Verdict.SAFE, standby);
        assertThat(assess().isLagKnown()).isTrue();

        first.hasHints = true;
        second.health = Health.DISK_SLOW;
        fail(N3, ReplicaState.TIMEOUT);
        assertVerdict(
                Verdict.DEGRADED,
                new Finding.Reported(N2, MemberFault.SICK_DISK),
                new Finding.Unreachable(N3, 8),
                new Finding.Reported(N1, MemberFault.HINTS),
                standby);
    }

    @Test
    void oneReportMakesAnotherMemberUnverified() {
        first.unverified = Map.of("n2", Set.of(5));
        assertVerdict(Verdict.DEGRADED, new Finding.Unverified(N2, 1));

        fail(N3, ReplicaState.UNREACHABLE);
        assertThat(assess().findings()).startsWith(new Finding.NoMajority(3, 1, List.of(N3)));
        assertThat(assess().verdict()).isEqualTo(Verdict.AT_RISK);
    }

    @Test
    void failedDiskCountsAsMissingOnlyForItsStoppedShards() {
        fail(N3, ReplicaState.UNREACHABLE);
        first.health = Health.DISK_FAILED;
        assertThat(assess().findings()).startsWith(new Finding.NoMajority(3, 8, List.of(N1, N3)));

        first.stoppedPartitions = Set.of(1, 2);
        assertVerdict(
                Verdict.AT_RISK,
                new Finding.NoMajority(3, 2, List.of(N1, N3)),
                new Finding.Reported(N1, MemberFault.STOPPED_SHARD),
                new Finding.Unreachable(N3, 8));
    }

    @Test
    void eachReplicaCountNeedsMoreThanHalfOfItsOwnReplicas() {
        replicaCounts.addAll(List.of(1, 2));
        assertVerdict(Verdict.SAFE, new Finding.SingleCopy());

        fail(N3, ReplicaState.UNREACHABLE);
        assertThat(assess().findings())
                .filteredOn(Finding.NoMajority.class::isInstance)
                .extracting("n")
                .containsExactly(1, 2);
    }

    @Test
    void tooFewMembersAreNotSafe() {
        members.removeLast();
        assertVerdict(Verdict.DEGRADED, new Finding.SmallCluster(3, 2));

        members.removeLast();
        replicaCounts.add(1);
        assertVerdict(
                Verdict.AT_RISK, new Finding.SmallCluster(1, 1), new Finding.SmallCluster(3, 1));
    }

    @Test
    void eachRegionNeedsNMembersAndAMajority() {
        addMembers("far", 1, "f1", "f2");
        Finding small = new Finding.SmallRegion("far", 3, 2);
        assertVerdict(Verdict.DEGRADED, small);

        fail(id("f1"), ReplicaState.UNREACHABLE);
        assertVerdict(
                Verdict.DEGRADED,
                small,
                new Finding.NoLocalMajority("far"),
                new Finding.Unreachable(id("f1"), 8));

        fail(id("f2"), ReplicaState.UNREACHABLE);
        assertVerdict(Verdict.DEGRADED, new Finding.UnreachableRegion("far"));
    }

    @Test
    void raisedBucketIsUncopiedWhileAnyMemberSaysSo() {
        first.uncopied = Map.of("b", Set.of());
        assertVerdict(Verdict.DEGRADED, new Finding.Uncopied("b", 8, 8));

        first.uncopied = Map.of("b", Set.of(1, 2));
        second.uncopied = Map.of("b", Set.of(2, 3));
        assertVerdict(Verdict.DEGRADED, new Finding.Uncopied("b", 5, 8));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "RECORDED")
    void lagIsAFindingUnlessItsMemberIsMissingAnyway(Lag.Kind kind) {
        first.lag = new LagReport(List.of(new Lag("n3", kind, 0)), 1, List.of());
        assertVerdict(Verdict.DEGRADED, new Finding.Lagging(kind, List.of(N3)));

        fail(N3, ReplicaState.UNREACHABLE);
        assertVerdict(Verdict.DEGRADED, new Finding.Unreachable(N3, 8));
    }

    @Test
    void lagIsUnknownIfAMemberDoesNotKnowItsOwn() {
        second.lag = LagReport.UNKNOWN;

        assertThat(assess().isLagKnown()).isFalse();
    }

    @Test
    void replicaCountsIncludeTheDefaultBucketsAndUsedStrongKeys() {
        ReplicaCount one = ReplicaCount.Symbolic.ONE;
        BucketProperties single =
                new BucketProperties(
                        1, one, one, Quorum.Kind.SLOPPY, BucketProperties.Conflict.SIBLINGS);
        ClusterMetadata metadata =
                TestMetadata.of(Ring.initial(members, 8))
                        .apply(new Command.SetStrongCopies(5))
                        .state()
                        .apply(new Command.SetBucket("b", single))
                        .state();

        assertThat(ClusterSafety.replicaCountsInUse(metadata)).containsExactly(1, 3);
        assertThat(
                        ClusterSafety.replicaCountsInUse(
                                metadata.apply(new Command.SetDisk(N1, 1)).state()))
                .containsExactly(1, 3, 5);
    }

    @Test
    void pendingRepairNamesTheMemberThatMayLackData() {
        List<PendingRepair> repairs =
                List.of(
                        new PendingRepair(PartitionId.of(1), N2, PendingRepair.Reason.MISSED_HINT),
                        new PendingRepair(
                                PartitionId.of(2), N2, PendingRepair.Reason.POSSIBLE_DATA_LOSS),
                        LossMarker.LOCAL_COPIES.in(PartitionId.of(3)));

        assertThat(MemberSafety.unverifiedBy(N1, repairs))
                .isEqualTo(Map.of("n1", Set.of(2, 3), "n2", Set.of(1)));
    }

    @Test
    void aRemovedMemberIsNamedUntilTheChangeEndsEvenIfItResponds() {
        addMembers(Member.HOME_REGION, 1, "n4");
        Finding rebuilding = new Finding.Rebuilding(N2, partitionsOf(N2));
        second.hasHints = true;

        begin(new RingChange.Remove(N2, false));
        assertVerdict(Verdict.DEGRADED, rebuilding);
        assertThat(assess().partitions())
                .allMatch(each -> each.missing().contains(N2) == each.replicas().contains(N2));
        advance();
        assertVerdict(Verdict.DEGRADED, rebuilding);
        advance();
        assertVerdict(Verdict.SAFE);
    }

    @Test
    void aSecondFailureDuringARemovalNamesOnlyTheMemberThatCanReturn() {
        begin(new RingChange.Remove(N2, true));
        fail(N3, ReplicaState.UNREACHABLE);

        assertVerdict(
                Verdict.AT_RISK,
                new Finding.NoMajority(3, 8, List.of(N3)),
                new Finding.Rebuilding(N2, 8),
                new Finding.Unreachable(N3, 8));
    }

    @Test
    void aRegionThatIsBeingRemovedIsNotCalledUnreachable() {
        addMembers("east", 1, "e1", "e2", "e3");
        List<NodeId> east = List.of(id("e1"), id("e2"), id("e3"));
        begin(
                RingChange.of(
                        east.stream()
                                .<RingChange>map(id -> new RingChange.Remove(id, false))
                                .toList()));

        assertVerdict(
                Verdict.DEGRADED,
                east.stream().map(id -> new Finding.Rebuilding(id, 8)).toArray(Finding[]::new));
    }

    /** The reports were requested during a removal that has since been cancelled. */
    @Test
    void aMemberThatWasNotAskedIsUnreachable() {
        ClusterSafety safety =
                new ClusterSafety(
                        Membership.initial(Ring.initial(members, 8)), replicaCounts, responses);

        assertThat(safety.findings()).containsExactly(new Finding.Unreachable(N3, 8));
    }

    @Test
    void aGracefulChangeIsSafeWhileTheReplicasOfBothRingsRespond() {
        NodeId successor = id("n4");
        responses.put(successor, responseWith(new FakeReport()));
        begin(new RingChange.Replace(N2, Member.of(successor), false));
        assertVerdict(Verdict.SAFE);
        fail(successor, ReplicaState.UNREACHABLE);
        assertVerdict(Verdict.DEGRADED, new Finding.Unreachable(successor, 8));

        responses.put(successor, responseWith(new FakeReport()));
        advance();
        assertVerdict(Verdict.SAFE);
        fail(N2, ReplicaState.UNREACHABLE);
        assertVerdict(Verdict.DEGRADED, new Finding.Unreachable(N2, 8));
    }

    @Test
    void aMemberThatMissedAChangeIsUnverifiedOnlyForALargerN() {
        addMembers(Member.HOME_REGION, 1, "n4");
        MissedChanges missed =
                new MissedChanges(
                        new TreeSet<>(), new TreeMap<>(Map.of(N2, Set.of(PartitionId.of(0)))), 3);
        changes = membership -> membership.with(missed);
        assertVerdict(Verdict.SAFE);

        replicaCounts.add(4);
        assertVerdict(Verdict.DEGRADED, new Finding.Unverified(N2, 1));
    }

    @Test
    void changeWhoseNewRingLacksAMajorityIsNamedAsTheCauseOfFailures() {
        begin(new RingChange.Join(Member.of(id("new"))));
        fail(id("new"), ReplicaState.UNREACHABLE);
        assertThat(assess().findings()).noneMatch(Finding.StoppedByChange.class::isInstance);

        fail(id("n1"), ReplicaState.UNREACHABLE);

        assertThat(assess().verdict()).isEqualTo(Verdict.AT_RISK);
        assertThat(((Finding.StoppedByChange) assess().findings().getFirst()).missing())
                .containsExactly(id("n1"), id("new"));
    }
}
