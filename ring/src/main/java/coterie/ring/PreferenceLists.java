package coterie.ring;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The preference lists of one ring, computed lazily.
 *
 * <p>A partition's list walks the ring clockwise from that partition, and takes each owner once.
 * Members that own nothing follow, rotated per partition so that they share the load. The list is
 * then reordered: the first node of every zone precedes the second node of any zone, and so on.
 * This places one replica per zone while zones remain, and makes the list for any N a prefix of the
 * list for N+1.
 *
 * <p>Threads may race to compute the same lists. This is harmless, because the results are equal
 * and immutable.
 */
final class PreferenceLists {

    /** The largest N for which lists are cached. Lists for a larger N are created on each call. */
    static final int MAX_CACHED_N = 9;

    private final List<NodeId> claimants;
    private final int[] zones;
    private final int[] owners;
    private final int[] nonOwners;
    private final @Nullable PartitionLists[] cache;

    /** The cached lists of one partition, indexed by N minus 1. */
    private record PartitionLists(List<NodeId> all, List<PreferenceList> byN) {}

    /**
     * @param claimants the members with a weight above 0
     * @param owners the claimant index of each partition's owner
     */
    PreferenceLists(Claimants claimants, int[] owners) {
        int count = claimants.count();
        boolean[] isOwner = new boolean[count];
        for (int owner : owners) {
            isOwner[owner] = true;
        }
        this.claimants = IntStream.range(0, count).mapToObj(claimants::id).toList();
        this.zones = IntStream.range(0, count).map(claimants::zone).toArray();
        this.owners = owners;
        this.nonOwners = IntStream.range(0, count).filter(i -> !isOwner[i]).toArray();
        this.cache = new PartitionLists[owners.length];
    }

    PreferenceList list(PartitionId partition, int n) {
        PartitionLists lists = cache[partition.value()];
        if (lists == null) {
            lists = computeLists(partition.value());
            cache[partition.value()] = lists;
        }
        int primaries = Math.min(n, lists.all.size());
        return primaries <= lists.byN.size()
                ? lists.byN.get(primaries - 1)
                : new PreferenceList(lists.all, primaries);
    }

    private PartitionLists computeLists(int partition) {
        List<NodeId> all = preferenceOrder(partition);
        List<PreferenceList> byN = new ArrayList<>();
        for (int n = 1; n <= Math.min(MAX_CACHED_N, all.size()); n++) {
            byN.add(new PreferenceList(all, n));
        }
        return new PartitionLists(all, List.copyOf(byN));
    }

    private List<NodeId> preferenceOrder(int partition) {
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
