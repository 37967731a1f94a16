package coterie.ring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RegionsTest {
    private static final int N = 3;
    private static final PartitionId PARTITION = new PartitionId(0);

    /** The members are named after their region, such as {@code east1}. */
    private static List<Member> region(String name, int size, int weight) {
        return IntStream.rangeClosed(1, size)
                .mapToObj(number -> new Member(new NodeId(name + number), "z", weight, name))
                .toList();
    }

    private static Ring ring(List<List<Member>> regions) {
        return Ring.initial(regions.stream().flatMap(List::stream).toList(), 8);
    }

    private static Ring randomRing(SplittableRandom random) {
        return ring(
                Stream.of("home", "east", "west", "south")
                        .limit(random.nextInt(1, Ring.MAX_REGIONS + 1))
                        .map(name -> region(name, random.nextInt(1, 12), 1))
                        .toList());
    }

    private static List<String> regionsOf(List<NodeId> nodes) {
        return nodes.stream().map(node -> node.value().replaceAll("\\d", "")).toList();
    }

    @Test
    void globalListInterleavesTheRegionsOldestFirstInEveryPartition() {
        Ring two = ring(List.of(region("home", 3, 1), region("west", 3, 1)));
        Ring three =
                two.next(
                        Stream.concat(two.members().stream(), region("east", 3, 1).stream())
                                .toList());

        for (PartitionId partition : two.partitioner().all()) {
            assertThat(regionsOf(two.preferenceList(partition, N).primaries()))
                    .containsExactly("home", "west", "home");
            assertThat(regionsOf(three.preferenceList(partition, N).primaries()))
                    .containsExactly("home", "west", "east");
            assertThat(three.localPreferenceList(partition, N, "west"))
                    .isEqualTo(two.localPreferenceList(partition, N, "west"));
            assertThat(two.localPreferenceList(partition, N, "east"))
                    .isEqualTo(two.localPreferenceList(partition, N, "home"));
        }
    }

    @Test
    void replicasOfARecordAreTheLocalPrimariesOfAllRegionsAndIncludeTheGlobalOnes() {
        Property.forAll(
                100,
                Gen.longs(),
                seed -> {
                    Ring ring = randomRing(new SplittableRandom(seed));
                    Replicas replicas = ring.replicas(PARTITION);
                    for (int n = 1; n <= Replicas.MAX_COUNT; n++) {
                        List<NodeId> expected = new ArrayList<>();
                        for (String region : ring.regions()) {
                            expected.addAll(
                                    ring.localPreferenceList(PARTITION, n, region).primaries());
                        }
                        assertThat(replicas.nodes(n))
                                .containsExactlyInAnyOrderElementsOf(expected)
                                .startsWith(
                                        ring.preferenceList(PARTITION, n)
                                                .primaries()
                                                .toArray(NodeId[]::new));
                        for (Member member : ring.members()) {
                            assertThat(replicas.contains(member.id(), n))
                                    .isEqualTo(expected.contains(member.id()));
                        }
                    }
                    assertThat(Ring.ofRegions(ring.epoch(), ring.members(), ring.ownersByRegion()))
                            .isEqualTo(ring);
                });
    }

    @Test
    void everyNewPrimaryIsRepairedAgainstAllEarlierReplicasOfItsRecords() {
        Property.forAll(
                200,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    Ring before = randomRing(random);
                    Ring after = before.next(randomRing(random).members());
                    for (Member member : after.members()) {
                        for (int n = 1; n <= Replicas.MAX_COUNT; n++) {
                            checkRepair(before, after, member.id(), n);
                        }
                    }
                });
    }

    private static void checkRepair(Ring before, Ring after, NodeId node, int n) {
        Replicas old = before.replicas(PARTITION);
        boolean isNewPrimary =
                (after.replicas(PARTITION).contains(node, n) && !old.contains(node, n))
                        || (after.preferenceList(PARTITION, n).isPrimary(node)
                                && !before.preferenceList(PARTITION, n).isPrimary(node));
        if (isNewPrimary) {
            IncomingReplica incoming =
                    IncomingReplica.of(PARTITION, node, old, after.replicas(PARTITION));
            assertThat(incoming).as("%s for N = %s", node, n).isNotNull();
            assertThat(Stream.concat(incoming.sources(before).stream(), Stream.of(node)))
                    .containsAll(old.nodes(n));
        }
    }

    @Test
    void addingARegionMakesNoNodeDropRecords() {
        Ring before = ring(List.of(region("home", 4, 1)));
        Ring after = ring(List.of(region("home", 4, 1), region("east", 3, 1)));

        assertThat(OutgoingReplica.between(before, after)).isEmpty();
        assertThat(IncomingReplica.between(before, after))
                .hasSize(3 * 8)
                .allMatch(incoming -> incoming.node().value().startsWith("east"));
    }

    private static String rejection(Ring ring, RingChange change) {
        return Membership.initial(ring).propose(change, N) instanceof RingChangeResult.Rejected r
                ? r.detail()
                : "accepted";
    }

    private static RingChange withWeight(List<Member> members, int weight) {
        return RingChange.of(
                members.stream()
                        .<RingChange>map(
                                member -> new RingChange.Reshape(member.withWeight(weight)))
                        .toList());
    }

    @Test
    void regionHasNoActiveMembersOrEnoughForTheLargestN() {
        List<Member> east = region("east", 3, 0);
        Ring standbys = ring(List.of(region("home", 3, 1), east));
        Ring active = withWeight(east, 1).appliedTo(standbys);
        NodeId east1 = east.getFirst().id();

        assertThat(rejection(standbys, withWeight(east, 1))).isEqualTo("accepted");
        assertThat(rejection(standbys, withWeight(east.subList(0, 2), 1)))
                .startsWith("the region east would have 2 members, fewer than a bucket's n of 3");
        assertThat(rejection(standbys, new RingChange.Join(region("west", 1, 1).getFirst())))
                .startsWith("the region west would have 1 members");
        assertThat(rejection(active, withWeight(east, 0))).isEqualTo("accepted");
        assertThat(rejection(active, new RingChange.Leave(east1, false)))
                .startsWith("the region east would have 2 members");
        assertThat(rejection(active, new RingChange.Leave(east1, true))).isEqualTo("accepted");
    }

    @Test
    void fifthRegionAndAMoveBetweenRegionsAreRejectedByName() {
        Ring ring =
                ring(
                        List.of(
                                region("home", 3, 1),
                                region("east", 3, 1),
                                region("west", 1, 0),
                                region("south", 1, 0)));
        NodeId east1 = new NodeId("east1");

        assertThat(rejection(ring, new RingChange.Join(region("north", 1, 0).getFirst())))
                .contains("north1", "new region north", "at most 4");
        assertThat(rejection(ring, new RingChange.Join(region("west", 2, 0).getLast())))
                .isEqualTo("accepted");
        assertThat(
                        rejection(
                                ring,
                                new RingChange.Replace(
                                        east1, region("west", 1, 0).getFirst(), true)))
                .isEqualTo("west1 of the region west cannot replace east1 of the region east");
        assertThat(rejection(ring, new RingChange.Reshape(Member.of(east1))))
                .isEqualTo("east1 cannot move from the region east to home");
        assertThatThrownBy(() -> new Member(east1, "z", 1, "a b")).hasMessageContaining("'a b'");
    }

    @Test
    void planCopiesEachPartitionToANewRegionAndOtherwiseStaysWithinOne() {
        Ring one = ring(List.of(region("home", 3, 1)));
        Ring two =
                one.next(
                        Stream.concat(one.members().stream(), region("east", 3, 1).stream())
                                .toList());
        Ring grown =
                two.next(
                        Stream.concat(one.members().stream(), region("east", 4, 1).stream())
                                .toList());

        assertThat(RebalancePlan.between(one, two, N).transfers())
                .hasSize(8 * N)
                .allMatch(transfer ->
                        regionsOf(List.of(transfer.from(), transfer.to()))
                                .equals(List.of("home", "east")));
        RebalancePlan growth = RebalancePlan.between(two, grown, N);
        assertThat(growth.minMovedPartitions()).isEqualTo(2);
        assertThat(growth.transfers())
                .isNotEmpty()
                .allMatch(transfer ->
                        regionsOf(List.of(transfer.from(), transfer.to()))
                                .equals(List.of("east", "east")));
    }
}
