package coterie.ring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RingTest {

    private static final NodeId N1 = new NodeId("n1");

    @Test
    void initialRingOfThreeNodesMatchesPinnedAssignment() {
        Ring ring = Ring.initial(members(3), 64);

        assertThat(
                        ring.partitioner().all().stream()
                                .map(partition -> Ownership.owner(ring, partition).value())
                                .collect(Collectors.joining(" ")))
                .isEqualTo(
                        """
                        n1 n2 n3 n1 n2 n3 n1 n2 n3 n1 n2 n3 n1 n2 n3 n1 \
                        n2 n3 n1 n2 n3 n1 n2 n3 n1 n2 n3 n1 n2 n3 n1 n2 \
                        n3 n1 n2 n3 n1 n2 n3 n1 n2 n3 n1 n2 n3 n1 n2 n3 \
                        n1 n2 n3 n1 n2 n3 n1 n2 n3 n1 n2 n3 n1 n2 n1 n3\
                        """);
        assertThat(ring.preferenceList(PartitionId.of(62), 2)).hasToString("[n1, n3] | [n2]");
        assertThat(ring.epoch()).isEqualTo(Epoch.FIRST);
    }

    @Test
    void initialRingDoesNotDependOnMemberOrder() {
        Property.forAll(
                200,
                MembershipHistories.members(12, 5, 3),
                members -> {
                    List<Member> shuffled = new ArrayList<>(members);
                    Collections.shuffle(shuffled, new Random(members.size()));
                    assertThat(Ring.initial(shuffled, 64))
                            .isEqualTo(Ring.initial(members, 64))
                            .hasSameHashCodeAs(Ring.initial(members, 64));
                });
    }

    @Test
    void ringReportsItsMembersAndTheirPartitions() {
        Ring ring = Ring.initial(members(3).reversed(), 16);

        assertThat(ring.members()).isEqualTo(members(3));
        assertThat(ring.member(N1)).contains(Member.of(N1));
        assertThat(ring.member(new NodeId("n9"))).isEmpty();
        assertThat(Ownership.partitionsOwnedBy(ring, N1))
                .allMatch(partition -> Ownership.owner(ring, partition).equals(N1));
        assertThat(Ownership.partitionsOwnedBy(ring, N1)).hasSizeBetween(5, 6).isSorted();
        assertThat(Ownership.partitionsOwnedBy(ring, new NodeId("n9"))).isEmpty();
        assertThat(ring).hasToString("ring 1 of 3 members, 16 partitions");
    }

    @Test
    void eachChangeIncrementsTheEpoch() {
        Ring ring = Ring.initial(members(3), 64).next(members(4));

        assertThat(ring.epoch()).isEqualTo(new Epoch(2));
        assertThat(ring.members()).isEqualTo(members(4));
        assertThat(ring).isNotEqualTo(Ring.initial(members(4), 64));
    }

    @Test
    void preferenceListHasEachNonStandbyOnceInTheSameOrderForAnyN() {
        Property.forAll(
                100,
                rings(),
                ring -> {
                    List<NodeId> nonStandbys =
                            ring.members().stream()
                                    .filter(Member::canOwnPartitions)
                                    .map(Member::id)
                                    .toList();
                    for (PartitionId partition : ring.partitioner().all()) {
                        List<NodeId> all = ring.preferenceList(partition, 1).all();
                        assertThat(all).containsExactlyInAnyOrderElementsOf(nonStandbys);
                        for (int n = 1; n <= nonStandbys.size() + 1; n++) {
                            PreferenceList list = ring.preferenceList(partition, n);
                            assertThat(list.all()).isEqualTo(all);
                            assertThat(list.primaries())
                                    .isEqualTo(all.subList(0, Math.min(n, all.size())));
                            assertThat(list.fallbacks())
                                    .isEqualTo(all.subList(list.n(), all.size()));
                        }
                    }
                });
    }

    @Test
    void preferenceListCoversEveryZoneBeforeRepeatingOne() {
        Property.forAll(
                100,
                rings(),
                ring -> {
                    List<NodeId> owners = ring.owners().stream().distinct().toList();
                    long zones = owners.stream().map(node -> zone(ring, node)).distinct().count();
                    for (PartitionId partition : ring.partitioner().all()) {
                        PreferenceList list = ring.preferenceList(partition, (int) zones);
                        assertThat(list.primaries())
                                .first()
                                .isEqualTo(Ownership.owner(ring, partition));
                        assertThat(list.primaries().stream().map(node -> zone(ring, node)))
                                .doesNotHaveDuplicates();
                        assertThat(list.all().subList(0, owners.size()))
                                .containsExactlyInAnyOrderElementsOf(owners);
                    }
                });
    }

    @Test
    void preferenceListFollowsRingOrderWithASingleZone() {
        Ring ring = Ring.initial(members(9), 64);
        for (PartitionId partition : ring.partitioner().all()) {
            List<NodeId> ringOrder =
                    IntStream.range(0, 64)
                            .mapToObj(step ->
                                    Ownership.owner(
                                            ring, PartitionId.of((partition.value() + step) % 64)))
                            .distinct()
                            .toList();
            assertThat(ring.preferenceList(partition, 3).all()).isEqualTo(ringOrder);
        }
    }

    @Test
    void membersWithoutPartitionsRotateAtTheEndOfPreferenceLists() {
        Ring ring = Ring.initial(members(20), 16);
        List<NodeId> nonOwners =
                ring.members().stream()
                        .map(Member::id)
                        .filter(node -> Ownership.partitionsOwnedBy(ring, node).isEmpty())
                        .toList();
        assertThat(nonOwners).hasSize(4);
        assertThat(
                        ring.partitioner().all().stream()
                                .map(partition -> ring.preferenceList(partition, 3).all().get(16))
                                .distinct())
                .containsExactlyInAnyOrderElementsOf(nonOwners);
    }

    @Test
    void preferenceListsAreCached() {
        Ring ring = Ring.initial(members(5), 64);
        assertThat(ring.preferenceList(PartitionId.of(7), 3))
                .isSameAs(ring.preferenceList(PartitionId.of(7), 3));
        assertThat(ring.preferenceList(PartitionId.of(7), 9))
                .isSameAs(ring.preferenceList(PartitionId.of(7), 5));
    }

    @Test
    void standbysAreExcludedFromPreferenceLists() {
        List<Member> members = new ArrayList<>(members(3));
        members.add(new Member(new NodeId("n4"), Member.DEFAULT_ZONE, 0));
        Ring ring = Ring.initial(members, 64);

        assertThat(ring.members()).hasSize(4);
        assertThat(Ownership.partitionsOwnedBy(ring, new NodeId("n4"))).isEmpty();
        assertThat(ring.preferenceList(PartitionId.of(0), 9).all())
                .doesNotContain(new NodeId("n4"));
    }

    @Test
    void rejectsInvalidMembersPartitionsAndReplicaCounts() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Ring.initial(List.of(), 64))
                .withMessage("a ring needs at least one member with a weight above 0");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Ring.initial(List.of(Member.of(N1), new Member(N1, "b", 2)), 64))
                .withMessage("member n1 is given twice");
        assertThatIllegalArgumentException().isThrownBy(() -> Ring.initial(members(3), 63));
        Ring ring = Ring.initial(members(3), 64);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ring.next(List.of(new Member(N1, "z", 0))));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ring.preferenceList(PartitionId.of(0), 0));
        assertThatExceptionOfType(IndexOutOfBoundsException.class)
                .isThrownBy(() -> ring.preferenceList(PartitionId.of(64), 3));
    }

    private static Gen<Ring> rings() {
        return MembershipHistories.members(14, 5, 3).map(members -> Ring.initial(members, 32));
    }

    private static String zone(Ring ring, NodeId node) {
        return ring.member(node).orElseThrow().zone();
    }

    private static List<Member> members(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(i -> Member.of(new NodeId("n" + i)))
                .sorted()
                .toList();
    }
}
