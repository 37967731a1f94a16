package coterie.ring;

import java.util.Collection;
import java.util.List;

/**
 * The assignment of all partitions to the members of one region.
 *
 * @param owners the owner of each partition
 * @param nonStandbyCount how many of the region's members can own partitions, at least 1
 */
record RegionRing(String name, List<NodeId> owners, int nonStandbyCount, PreferenceLists lists) {

    static RegionRing initial(String name, Collection<Member> members, Partitioner partitioner) {
        Claimants claimants = claimants(name, members);
        return of(name, claimants, PartitionAssigner.initial(claimants, partitioner));
    }

    /** Moves as few partitions as possible. */
    RegionRing rebalanced(Collection<Member> members) {
        Claimants claimants = claimants(name, members);
        return of(name, claimants, PartitionAssigner.rebalance(claimants, owners));
    }

    /**
     * @throws IllegalArgumentException unless all owners are members of one region, with a weight
     *     above 0
     */
    static RegionRing stored(Collection<Member> members, List<NodeId> owners) {
        String name =
                members.stream()
                        .filter(member ->
                                !owners.isEmpty() && member.id().equals(owners.getFirst()))
                        .findAny()
                        .map(Member::region)
                        .orElse(Member.HOME_REGION);
        Claimants claimants = claimants(name, members);
        for (int owner : claimants.indexesOf(owners)) {
            if (owner == Placement.NO_OWNER) {
                throw new IllegalArgumentException(
                        "every partition's owner must be a member with a weight above 0");
            }
        }
        return of(name, claimants, owners);
    }

    private static Claimants claimants(String name, Collection<Member> members) {
        return Claimants.from(
                members.stream().filter(member -> member.region().equals(name)).toList());
    }

    private static RegionRing of(String name, Claimants claimants, List<NodeId> owners) {
        PreferenceOrder order = new PreferenceOrder(claimants, claimants.indexesOf(owners));
        return new RegionRing(
                name,
                List.copyOf(owners),
                claimants.count(),
                new PreferenceLists(owners.size(), order::of));
    }
}
