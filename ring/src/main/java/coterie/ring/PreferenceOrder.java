package coterie.ring;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The order in which the members of one region are preferred for each partition.
 *
 * <p>A partition's list walks the ring clockwise from that partition, and takes each owner once.
 * Members that own nothing follow, rotated per partition so that they share the load. The list is
 * then reordered: the first node of every zone precedes the second node of any zone, and so on.
 * This places one replica per zone while zones remain, and makes the list for any N a prefix of the
 * list for N+1.
 */
final class PreferenceOrder {

    private final List<NodeId> claimants;
    private final int[] zones;
    private final int[] owners;
    private final int[] nonOwners;

    /**
     * @param claimants the members with a weight above 0
     * @param owners the claimant index of each partition's owner
     */
    PreferenceOrder(Claimants claimants, int[] owners) {
        int count = claimants.count();
        boolean[] isOwner = new boolean[count];
        for (int owner : owners) {
            isOwner[owner] = true;
        }
        this.claimants = IntStream.range(0, count).mapToObj(claimants::id).toList();
        this.zones = IntStream.range(0, count).map(claimants::zone).toArray();
        this.owners = owners;
        this.nonOwners = IntStream.range(0, count).filter(i -> !isOwner[i]).toArray();
    }

    List<NodeId> of(int partition) {
        boolean[] visited = new boolean[claimants.size()];
        int[] ringOrder = new int[claimants.size()];
        int length = 0;
        for (int step = 0; step < owners.length; step++) {
            int owner = owners[(partition + step) % owners.length];
            if (!visited[owner]) {
                visited[owner] = true;
                ringOrder[length++] = owner;
            }
        }
        int ownerCount = length;
        for (int i = 0; i < nonOwners.length; i++) {
            ringOrder[length++] = nonOwners[(partition + i) % nonOwners.length];
        }
        List<NodeId> order = new ArrayList<>(length);
        appendInterleavedByZone(ringOrder, 0, ownerCount, order);
        appendInterleavedByZone(ringOrder, ownerCount, length, order);
        return List.copyOf(order);
    }

    /**
     * Appends {@code ringOrder[from..to)} to {@code order}: the first node of each zone, then the
     * second of each zone, and so on. This is a stable counting sort by rank within the zone.
     */
    private void appendInterleavedByZone(int[] ringOrder, int from, int to, List<NodeId> order) {
        int[] countByZone = new int[zones.length];
        int[] rankInZone = new int[to - from];
        int[] offsetByRank = new int[to - from + 1];
        for (int i = from; i < to; i++) {
            rankInZone[i - from] = countByZone[zones[ringOrder[i]]]++;
            offsetByRank[rankInZone[i - from] + 1]++;
        }
        for (int i = 1; i < offsetByRank.length; i++) {
            offsetByRank[i] += offsetByRank[i - 1];
        }
        NodeId[] sorted = new NodeId[to - from];
        for (int i = from; i < to; i++) {
            sorted[offsetByRank[rankInZone[i - from]]++] = claimants.get(ringOrder[i]);
        }
        order.addAll(List.of(sorted));
    }
}
