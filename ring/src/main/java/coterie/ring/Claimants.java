package coterie.ring;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;

/**
 * The members that can own partitions (those with a weight above 0). They are indexed from 0 in id
 * order, so that the partition assignment algorithm ({@link PartitionAssigner}) can work with
 * integers. Zones are indexed likewise, in name order.
 */
final class Claimants {

    private final List<NodeId> ids;
    private final int[] zones;
    private final int[] weights;
    private final int zoneCount;

    private Claimants(List<Member> members) {
        TreeMap<String, Integer> zoneIndexes = new TreeMap<>();
        members.forEach(member -> zoneIndexes.put(member.zone(), 0));
        zoneIndexes.replaceAll((zone, _) -> zoneIndexes.headMap(zone).size());
        this.ids = members.stream().map(Member::id).toList();
        this.zones =
                members.stream()
                        .mapToInt(member -> zoneIndexes.getOrDefault(member.zone(), 0))
                        .toArray();
        this.weights = members.stream().mapToInt(Member::weight).toArray();
        this.zoneCount = zoneIndexes.size();
    }

    /**
     * @throws IllegalArgumentException if no member has a weight above 0, or two members have the
     *     same id
     */
    static Claimants from(Collection<Member> members) {
        List<Member> claimingMembers = new ArrayList<>();
        for (Member member : members.stream().sorted().toList()) {
            if (!claimingMembers.isEmpty() && claimingMembers.getLast().id().equals(member.id())) {
                throw new IllegalArgumentException("member " + member.id() + " is given twice");
            }
            claimingMembers.add(member);
        }
        claimingMembers.removeIf(member -> !member.canOwnPartitions());
        if (claimingMembers.isEmpty()) {
            throw new IllegalArgumentException(
                    "a ring needs at least one member with a weight above 0");
        }
        return new Claimants(claimingMembers);
    }

    int count() {
        return weights.length;
    }

    int zoneCount() {
        return zoneCount;
    }

    int zone(int claimant) {
        return zones[claimant];
    }

    int weight(int claimant) {
        return weights[claimant];
    }

    NodeId id(int claimant) {
        return ids.get(claimant);
    }

    /**
     * Returns the claimant index of each node, or {@link Placement#NO_OWNER} for a node that is not
     * a claimant.
     */
    int[] indexesOf(List<NodeId> nodes) {
        return nodes.stream()
                .mapToInt(id -> Math.max(Collections.binarySearch(ids, id), Placement.NO_OWNER))
                .toArray();
    }

    /** Returns the node id for each claimant index. */
    List<NodeId> ids(int[] indexes) {
        return Arrays.stream(indexes).mapToObj(ids::get).toList();
    }

    /** Sums per-claimant values into an array indexed by zone. */
    int[] zoneTotals(int[] valuesByClaimant) {
        int[] totals = new int[zoneCount];
        for (int i = 0; i < valuesByClaimant.length; i++) {
            totals[zones[i]] += valuesByClaimant[i];
        }
        return totals;
    }
}
