package coterie.replication.repair;

import static coterie.node.testkit.ScriptedCluster.id;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.storage.PendingRepairChange;
import coterie.storage.binary.MalformedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a ring change that continues without a member, and that member's return. */
class MissedChangeTest {

    private static final int NODES = 12;
    private static final int LARGE_N = 9;
    private static final long TIMEOUT_NANOS = 2_000_000_000L;
    private static final RingChange REMOVAL = new RingChange.Remove(id("n7"), false);
    private static final List<Key> KEYS =
            IntStream.range(0, 100).mapToObj(ShardFixture::key).toList();

    private final ScriptedCluster cluster = new ScriptedCluster(NODES, 16);
    private final Ring before = cluster.membership().ring();
    private final Ring after = REMOVAL.appliedTo(before);
    private final Set<NodeId> needed = MissedChanges.primariesOfMovedPartitions(before, after, 3);

    /** It stores no moved key, but becomes a replica of {@link #key} for the large N. */
    private NodeId absent = id("n1");

    private Key key = KEYS.getFirst();

    @BeforeEach
    void stopTwoMembers() {
        List<Key> gained = List.of();
        for (Member member : before.members()) {
            if (gained.isEmpty() && !needed.contains(member.id())) {
                absent = member.id();
                gained =
                        KEYS.stream()
                                .filter(other -> !primaries(before, other).contains(absent))
                                .filter(other -> primaries(after, other).contains(absent))
                                .toList();
            }
            cluster.engine(member.id().value())
                    .updatePendingRepairs(
                            new PendingRepairChange.AcknowledgeLostWrites(List.of()), () -> {});
        }
        key = gained.getFirst();
        primaries(before, key)
                .forEach(node ->
                        cluster.store(
                                node.value(), key, ShardFixture.siblingsWithCounter(1), LARGE_N));
        cluster.crash("n7");
        cluster.crash(absent.value());
        cluster.beginRingChange(REMOVAL);
    }

    private static List<NodeId> primaries(Ring ring, Key key) {
        return TestRings.primaries(ring, key, LARGE_N);
    }

    private Command continueWithout(NodeId member) {
        return new Command.ContinueWithout(REMOVAL, Set.of(member));
    }

    private void finishWithoutAbsentMember() {
        cluster.applyMetadata(continueWithout(absent));
        cluster.allowTransfers();
        cluster.advanceMillis(5_000);
        assertThat(cluster.fetchesLeft()).isZero();
        cluster.advanceRingChange();
        cluster.advanceRingChange();
    }

    private void confirmDrops() {
        cluster.advanceMillis(10_000);
        assertThat(cluster.dropsLeft()).isZero();
        List.copyOf(cluster.membership().pendingDrops().keySet())
                .forEach(member -> cluster.confirmDropped(member.value()));
    }

    private <T> T await(Consumer<Consumer<T>> request) {
        List<T> outcomes = new ArrayList<>();
        request.accept(outcomes::add);
        cluster.advanceMillis(2_100);
        return outcomes.getFirst();
    }

    private ReadOutcome read(NodeId through, GetRequest request) {
        return await(
                listener -> cluster.node(through.value()).ordinaryKeys().get(request, listener));
    }

    private GetRequest readOfOne(int n, Quorum.Kind kind) {
        return new GetRequest(key, null, n, ReplicaCount.Symbolic.ONE, kind, TIMEOUT_NANOS);
    }

    private NodeId running() {
        return primaries(after, key).getFirst();
    }

    @Test
    void changeWaitsForEveryMemberByDefault() {
        cluster.allowTransfers();
        cluster.advanceMillis(10_000);

        assertThat(cluster.fetchesLeft()).isPositive();
    }

    @Test
    void changeCannotContinueWithoutAPrimaryOfAMovedPartition() {
        for (NodeId member : needed) {
            assertThat(cluster.metadata().apply(continueWithout(member)).rejection())
                    .extracting(rejected -> rejected.detail())
                    .asString()
                    .contains("without " + member, "n up to 3");
        }
        assertThat(cluster.metadata().apply(continueWithout(id("n99"))).rejection()).isNotNull();
    }

    @Test
    void largerNOfABucketOrOfStrongKeysMakesMoreMembersNeeded() {
        for (Command raise : List.of(setN(LARGE_N), new Command.SetStrongCopies(LARGE_N))) {
            ClusterMetadata raised = cluster.metadata().apply(raise).state();

            assertThat(raised.apply(continueWithout(absent)).rejection()).isNotNull();
        }
    }

    private static Command setN(int n) {
        BucketProperties defaults = BucketProperties.DEFAULT;
        return new Command.SetBucket(
                "other",
                new BucketProperties(
                        n, defaults.r(), defaults.w(), defaults.kind(), defaults.conflict()));
    }

    @Test
    void commandDoesNothingForAnotherChange() {
        Command late = new Command.ContinueWithout(new RingChange.Leave(id("n7"), false), needed);
        assertThat(cluster.metadata().apply(late).state()).isEqualTo(cluster.metadata());
    }

    @Test
    void stateAndCommandsAreStored() throws MalformedException {
        cluster.applyMetadata(continueWithout(absent));
        Command caughtUp =
                new Command.CaughtUp(
                        absent,
                        new TreeSet<>(before.partitioner().all()),
                        cluster.membership().epoch());

        assertThat(MetadataCodec.decodeState(MetadataCodec.encode(cluster.metadata())))
                .isEqualTo(cluster.metadata());
        for (Command command : List.of(continueWithout(absent), caughtUp)) {
            assertThat(MetadataCodec.decodeCommand(MetadataCodec.encode(command)))
                    .isEqualTo(command);
        }
        assertThat(cluster.metadata().apply(caughtUp).state())
                .as("a comparison during the change")
                .isEqualTo(cluster.metadata());
    }

    @Test
    void onlyRequestsWithALargerNAreAffectedWhileTheMemberIsDown() {
        finishWithoutAbsentMember();

        assertThat(read(running(), readOfOne(3, Quorum.Kind.STRICT)))
                .isInstanceOf(ReadOutcome.Read.class);
        GetRequest sloppy = readOfOne(LARGE_N, Quorum.Kind.SLOPPY);
        assertThat(((ReadOutcome.Read) read(running(), sloppy)).isPartial()).isFalse();
        assertThat(((ReadOutcome.Read) read(running(), sloppy.overlapping())).isPartial()).isTrue();
        assertThat(((ListOutcome.Listed) list(3, null)).isPartial()).isFalse();
        assertThat(((ListOutcome.Listed) list(4, Quorum.Kind.SLOPPY)).isPartial()).isTrue();
        assertThat(list(4, null))
                .isInstanceOf(Failure.NotReady.class)
                .asString()
                .contains(absent.value());
        assertThat(cluster.metadata().apply(setN(3)).rejection()).isNull();
        assertThat(cluster.metadata().apply(setN(4)).rejection()).isNotNull();
    }

    private ListOutcome list(int n, Quorum.@Nullable Kind kind) {
        ListRequest request =
                new ListRequest("b", new byte[0], null, 10, n, null, kind, TIMEOUT_NANOS);
        return await(
                listener -> cluster.node(running().value()).ordinaryKeys().list(request, listener));
    }

    @Test
    void comparisonFromBeforeTheLastHandoverDoesNotCount() {
        finishWithoutAbsentMember();
        cluster.setCanCommit(false);
        cluster.start(absent.value());
        confirmDrops();
        // The member has compared its partitions, and keeps trying to report that.
        cluster.advanceMillis(10_000);
        cluster.join("n13");
        cluster.start("n13");
        cluster.advanceRingChange();
        cluster.advanceRingChange();
        cluster.advanceMillis(10_000);
        cluster.node(absent.value()).repair().startRound(_ -> {});
        cluster.advanceMillis(30_000);
        assertThat(cluster.membership().pendingDrops()).isNotEmpty();

        cluster.setMessageFilter((_, message) -> !(message instanceof RepairRequest));
        List.copyOf(cluster.membership().pendingDrops().keySet())
                .forEach(member -> cluster.confirmDropped(member.value()));
        cluster.setCanCommit(true);
        cluster.advanceMillis(10_000);

        assertThat(cluster.membership().missedChanges().uncomparedOn(absent)).isNotEmpty();
    }

    @Test
    void strictReadFailsUntilTheMemberHasCaughtUpDespiteACrash() {
        finishWithoutAbsentMember();
        cluster.setCanCommit(false);
        cluster.start(absent.value());
        cluster.advanceMillis(20);
        cluster.crash(absent.value());
        cluster.start(absent.value());
        cluster.advanceMillis(20);
        assertThat(cluster.hasRecord(absent, key)).isFalse();

        assertThat(read(absent, readOfOne(LARGE_N, Quorum.Kind.STRICT)))
                .isInstanceOf(Failure.NotReady.class)
                .asString()
                .contains("without [" + absent + "]");

        cluster.setCanCommit(true);
        confirmDrops();
        cluster.advanceMillis(10_000);

        assertThat(cluster.membership().missedChanges()).isEqualTo(MissedChanges.NONE);
        assertThat(cluster.hasRecord(absent, key)).isTrue();
        ReadOutcome read = read(absent, readOfOne(LARGE_N, Quorum.Kind.STRICT));
        assertThat(((ReadOutcome.Read) read).siblings().isAbsent()).isFalse();
    }

    @Test
    void memberHasNotCaughtUpWhileAReplicaIsDown() {
        finishWithoutAbsentMember();
        cluster.start(absent.value());
        confirmDrops();
        cluster.crash(running().value());
        cluster.advanceMillis(10_000);

        assertThat(cluster.membership().missedChanges().uncomparedOn(absent))
                .contains(before.partitioner().of(key));
    }

    @Test
    void comparisonCountsOnlyInItsEpochAndOnceAllRecordsAreHandedOver() {
        Epoch earlier = cluster.membership().epoch();
        finishWithoutAbsentMember();
        assertThat(uncomparedAfterReportAt(cluster.membership().epoch())).isNotEmpty();

        confirmDrops();

        assertThat(uncomparedAfterReportAt(earlier)).isNotEmpty();
        assertThat(uncomparedAfterReportAt(cluster.membership().epoch())).isEmpty();
    }

    private Set<PartitionId> uncomparedAfterReportAt(Epoch epoch) {
        Command report =
                new Command.CaughtUp(absent, new TreeSet<>(before.partitioner().all()), epoch);
        Membership membership = cluster.metadata().apply(report).state().membership();
        return membership.missedChanges().uncomparedOn(absent);
    }

    @Test
    void removingTheMemberEndsItsEffectOnceAllRecordsAreHandedOver() {
        finishWithoutAbsentMember();
        assertThat(cluster.membership().missedChanges().skipped()).isEmpty();

        cluster.beginRingChange(new RingChange.Remove(absent, false));
        cluster.allowTransfers();
        cluster.advanceMillis(5_000);
        cluster.advanceRingChange();
        cluster.advanceRingChange();
        assertThat(cluster.membership().missedChanges().membersAffecting(LARGE_N))
                .containsExactly(absent);
        confirmDrops();

        assertThat(cluster.membership().missedChanges()).isEqualTo(MissedChanges.NONE);
    }
}
