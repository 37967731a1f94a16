package coterie.ring;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MembershipTest {

    private static final int CHANGES = 12;
    private static final int PARTITIONS = 16;

    /**
     * A random membership operation. The numbers select its type, the members involved and a
     * weight.
     */
    private record RandomOperation(int kind, int subjectIndex, int replacementIndex, int weight) {}

    private static final Gen<List<RandomOperation>> operations =
            Gen.lists(
                    random ->
                            new RandomOperation(
                                    random.nextInt(12),
                                    random.nextInt(100),
                                    random.nextInt(100),
                                    random.nextInt(4)),
                    CHANGES,
                    4 * CHANGES);

    private static NodeId id(int number) {
        return new NodeId("n" + number);
    }

    private static Member member(int number, int weight) {
        return new Member(id(number), "z" + number % 3, weight);
    }

    private static Membership initial(int members) {
        return Membership.initial(
                Ring.initial(
                        IntStream.rangeClosed(1, members).mapToObj(i -> member(i, 1)).toList(),
                        PARTITIONS));
    }

    private static Membership apply(Membership membership, RingChange change) {
        return membership.propose(change, 1) instanceof RingChangeResult.Accepted accepted
                ? accepted.newMembership()
                : membership;
    }

    private static Membership apply(Membership membership, RandomOperation operation) {
        NodeId node =
                membership
                        .ring()
                        .members()
                        .get(operation.subjectIndex % membership.ring().members().size())
                        .id();
        NodeId replacement =
                membership
                        .ring()
                        .members()
                        .get(operation.replacementIndex % membership.ring().members().size())
                        .id();
        return switch (operation.kind) {
            case 0, 1 ->
                    apply(
                            membership,
                            new RingChange.Join(
                                    member(1 + operation.subjectIndex % 12, operation.weight)));
            case 2 -> apply(membership, new RingChange.Leave(node, true));
            case 3 -> apply(membership, new RingChange.Remove(node, true));
            case 4 ->
                    apply(
                            membership,
                            new RingChange.Replace(
                                    node, member(1 + operation.replacementIndex % 12, 1), true));
            case 5 ->
                    apply(
                            membership,
                            new RingChange.Replace(
                                    node,
                                    membership.ring().member(replacement).orElseThrow(),
                                    false));
            case 6 ->
                    apply(
                            membership,
                            new RingChange.Reshape(new Member(node, "z9", operation.weight)));
            case 8 -> membership.skipToEpoch(membership.epoch().next());
            case 7 ->
                    membership.cancel() instanceof RingChangeResult.Accepted accepted
                            ? accepted.newMembership()
                            : membership;
            default -> membership.pendingChange() == null ? membership : membership.advance();
        };
    }

    private static List<Membership> history(List<RandomOperation> operations) {
        List<Membership> history = new ArrayList<>(List.of(initial(4)));
        for (RandomOperation operation : operations) {
            Membership next = apply(history.getLast(), operation);
            if (!next.equals(history.getLast())) {
                history.add(next);
            }
        }
        return history;
    }

    @Test
    void epochsAreConsecutiveAndAPartitionAlwaysHasDistinctReplicas() {
        Property.forAll(
                300,
                operations,
                example -> {
                    List<Membership> history = history(example);
                    for (int i = 0; i < history.size(); i++) {
                        Membership membership = history.get(i);
                        assertThat(membership.epoch().value()).isEqualTo(i + 1L);
                        assertThat(membership.topology().epoch()).isEqualTo(membership.epoch());
                        assertListsContainEachMemberOnce(membership.topology().readRing());
                        Ring extraWriteRing = membership.topology().extraWriteRing();
                        if (extraWriteRing != null) {
                            assertListsContainEachMemberOnce(extraWriteRing);
                        }
                    }
                });
    }

    private static void assertListsContainEachMemberOnce(Ring ring) {
        int members = ring.nonStandbyCount();
        for (PartitionId partition : ring.partitioner().all()) {
            List<NodeId> all = ring.preferenceList(partition, 3).all();
            assertThat(new HashSet<>(all)).hasSize(members);
            assertThat(all).hasSize(members);
        }
    }

    @Test
    void idsOfFormerMembersAreNeverReused() {
        Property.forAll(
                300,
                operations,
                example -> {
                    Set<NodeId> formerMembers = new HashSet<>();
                    for (Membership membership : history(example)) {
                        formerMembers.addAll(membership.formerMembers());
                        assertThat(membership.states().keySet()).noneMatch(formerMembers::contains);
                        assertThat(membership.pendingDrops().keySet())
                                .noneMatch(formerMembers::contains);
                        assertThat(membership.formerMembers())
                                .containsExactlyInAnyOrderElementsOf(formerMembers);
                    }
                });
    }

    /** The main safety invariant of ring changes; see {@link Topology}. */
    @Test
    void strictReadQuorumIntersectsWriteQuorumsOfSameAndAdjacentEpochs() {
        Property.forAll(
                60,
                operations,
                example -> {
                    List<Membership> history = history(example);
                    for (int i = 0; i < history.size(); i++) {
                        for (int j = Math.max(0, i - 1); j <= i + 1 && j < history.size(); j++) {
                            assertQuorumsIntersect(
                                    history.get(i).topology(), history.get(j).topology());
                        }
                    }
                });
    }

    private static void assertQuorumsIntersect(Topology readTopology, Topology writeTopology) {
        for (PartitionId partition : readTopology.readRing().partitioner().all()) {
            for (int n = 1; n <= 3; n++) {
                List<NodeId> readReplicas =
                        readTopology.readRing().preferenceList(partition, n).primaries();
                List<PreferenceList> writeLists = writeTopology.writePreferenceLists(partition, n);
                for (int r = 1; r <= readReplicas.size(); r++) {
                    boolean intersects = false;
                    for (PreferenceList list : writeLists) {
                        intersects |= alwaysIntersect(readReplicas, r, list.primaries(), n + 1 - r);
                    }
                    assertThat(intersects)
                            .as("%s %s R=%s of %s", readReplicas, writeLists, r, n)
                            .isTrue();
                }
            }
        }
    }

    /** Whether every R read replicas and every W write replicas have a node in common. */
    private static boolean alwaysIntersect(
            List<NodeId> readReplicas, int r, List<NodeId> writeReplicas, int w) {
        long common = readReplicas.stream().filter(writeReplicas::contains).count();
        long readOnlyNodes = readReplicas.size() - common;
        long writeOnlyNodes = writeReplicas.size() - common;
        long minCommonInRead = Math.max(0, r - readOnlyNodes);
        long minCommonInWrite = Math.max(0, Math.min(w, writeReplicas.size()) - writeOnlyNodes);
        return minCommonInRead + minCommonInWrite > common;
    }

    @Test
    void incomingAndOutgoingReplicasTurnOldReplicaSetsIntoNewOnes() {
        Property.forAll(
                100,
                operations,
                example -> {
                    for (Membership membership : history(example)) {
                        PendingRingChange change = membership.pendingChange();
                        if (change != null) {
                            assertMovesReachTargetRing(membership.ring(), change.targetRing());
                        }
                    }
                });
    }

    private static void assertMovesReachTargetRing(Ring before, Ring after) {
        List<IncomingReplica> incomingReplicas = IncomingReplica.between(before, after);
        for (PartitionId partition : before.partitioner().all()) {
            for (int replicaCount = 1;
                    replicaCount <= IncomingReplica.MAX_REPLICAS;
                    replicaCount++) {
                Set<NodeId> holders =
                        new HashSet<>(before.preferenceList(partition, replicaCount).primaries());
                for (IncomingReplica incoming : incomingReplicas) {
                    boolean acquires =
                            incoming.position() < replicaCount
                                    && replicaCount <= incoming.previousPosition();
                    if (incoming.partition().equals(partition) && acquires) {
                        assertThat(holders.add(incoming.node())).isTrue();
                    }
                }
                for (OutgoingReplica outgoing : OutgoingReplica.between(before, after)) {
                    boolean drops =
                            outgoing.previousPosition() < replicaCount
                                    && replicaCount <= outgoing.position();
                    if (outgoing.partition().equals(partition) && drops) {
                        assertThat(holders.remove(outgoing.node())).isTrue();
                    }
                }
                assertThat(holders)
                        .containsExactlyInAnyOrderElementsOf(
                                after.preferenceList(partition, replicaCount).primaries());
            }
        }
    }

    @Test
    void replacementTakesExactlyThePartitionsOfTheReplacedMember() {
        Membership before = initial(4);
        Membership started = apply(before, new RingChange.Replace(id(2), member(9, 0), false));
        assertThat(started.states())
                .containsEntry(id(2), MemberState.LEAVING)
                .containsEntry(id(9), MemberState.JOINING);
        Membership after = started.advance().advance();
        assertThat(Ownership.partitionsOwnedBy(after.ring(), id(9)))
                .isEqualTo(Ownership.partitionsOwnedBy(before.ring(), id(2)));
        assertThat(after.formerMembers()).containsExactly(id(2));
        assertThat(after.states()).doesNotContainKey(id(2));
    }

    @Test
    void standbyJoinsInOneEpochWithoutMovingData() {
        Membership after = apply(initial(3), new RingChange.Join(member(4, 0)));
        assertThat(after.epoch()).isEqualTo(new Epoch(2));
        assertThat(after.pendingChange()).isNull();
        assertThat(after.states()).containsEntry(id(4), MemberState.STANDBY);
        assertThat(after.pendingDrops()).isEmpty();
    }

    @Test
    void leavingStandbyGoesThroughAllStepsBecauseItMayHaveHints() {
        Membership standby = apply(initial(3), new RingChange.Join(member(4, 0)));
        Membership leaving = apply(standby, new RingChange.Leave(id(4), false));
        assertThat(leaving.states()).containsEntry(id(4), MemberState.LEAVING);
        assertThat(leaving.advance().advance().formerMembers()).containsExactly(id(4));
        Membership removed = apply(standby, new RingChange.Remove(id(4), false));
        assertThat(removed.formerMembers())
                .as("a dead standby is removed in one epoch")
                .containsExactly(id(4));
    }

    @Test
    void changeCancelledAfterSwitchRollsBackThroughTheBeginStep() {
        Membership before = initial(3);
        Membership switched = apply(before, new RingChange.Join(member(4, 1))).advance();
        assertThat(switched.topology().readRing().member(id(4))).isPresent();
        assertThat(switched.cancel()).isInstanceOf(RingChangeResult.Accepted.class);
        Membership cancelling = ((RingChangeResult.Accepted) switched.cancel()).newMembership();
        assertThat(cancelling.topology().readRing().member(id(4))).isEmpty();
        assertThat(cancelling.topology().isChanging()).isTrue();
        assertThat(cancelling.cancel()).isInstanceOf(RingChangeResult.Rejected.class);
        Membership rolledBack = cancelling.advance();
        assertThat(rolledBack.ring().owners()).isEqualTo(before.ring().owners());
        assertThat(rolledBack.pendingChange()).isNull();
        assertThat(rolledBack.formerMembers()).containsExactly(id(4));
    }

    private static void assertRejected(
            Membership membership,
            RingChange change,
            int largestN,
            RingChangeResult.Reason reason) {
        assertThat(membership.propose(change, largestN))
                .isInstanceOfSatisfying(
                        RingChangeResult.Rejected.class,
                        rejected -> {
                            assertThat(rejected.reason()).isEqualTo(reason);
                            assertThat(rejected.detail()).isNotBlank();
                        });
    }

    @Test
    void invalidOrConflictingChangesAreRejected() {
        Membership threeNodes = initial(3);
        RingChangeResult.Reason conflict = RingChangeResult.Reason.CONFLICT;
        assertRejected(threeNodes, new RingChange.Join(member(1, 1)), 3, conflict);
        assertRejected(
                threeNodes,
                new RingChange.Leave(id(9), false),
                3,
                RingChangeResult.Reason.UNKNOWN_MEMBER);
        assertRejected(threeNodes, new RingChange.Leave(id(1), false), 3, conflict);
        assertThat(threeNodes.propose(new RingChange.Leave(id(1), true), 3))
                .isInstanceOf(RingChangeResult.Accepted.class);
        assertThat(threeNodes.propose(new RingChange.Leave(id(1), false), 2))
                .isInstanceOf(RingChangeResult.Accepted.class);
        assertRejected(initial(1), new RingChange.Leave(id(1), true), 1, conflict);
        assertRejected(initial(1), new RingChange.Reshape(member(1, 0)), 1, conflict);
        assertRejected(
                threeNodes,
                new RingChange.Replace(id(1), member(1, 1), false),
                3,
                RingChangeResult.Reason.INVALID);
        assertRejected(threeNodes, new RingChange.Replace(id(1), member(2, 1), false), 3, conflict);
        assertRejected(
                threeNodes,
                new RingChange.Reshape(member(7, 1)),
                3,
                RingChangeResult.Reason.UNKNOWN_MEMBER);
        Membership changing = apply(threeNodes, new RingChange.Join(member(4, 1)));
        assertRejected(changing, new RingChange.Join(member(5, 1)), 3, conflict);
        Membership afterRemoval =
                apply(threeNodes, new RingChange.Remove(id(3), true)).advance().advance();
        assertRejected(afterRemoval, new RingChange.Join(member(3, 1)), 1, conflict);
    }

    @Test
    void pendingDropRemainsUntilTheMemberReportsItForTheSameEpoch() {
        Membership fourNodes = initial(4);
        Membership afterJoin =
                apply(fourNodes, new RingChange.Join(member(5, 1))).advance().advance();
        assertThat(afterJoin.pendingDrops()).isNotEmpty().doesNotContainKey(id(5));
        NodeId node = afterJoin.pendingDrops().firstKey();
        assertThat(afterJoin.withDropCompleted(node, afterJoin.epoch()).pendingDrops())
                .doesNotContainKey(node);
        assertThat(afterJoin.withDropCompleted(node, fourNodes.epoch())).isEqualTo(afterJoin);
    }
}
