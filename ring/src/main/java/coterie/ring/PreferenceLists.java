package coterie.ring;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A lazily filled cache of the preference lists of all partitions. Threads may race to compute the
 * same lists. This is harmless, because the results are equal and immutable.
 */
final class PreferenceLists {

    /** The largest N for which lists are cached. Lists for a larger N are created on each call. */
    static final int MAX_CACHED_N = 9;

    private final IntFunction<List<NodeId>> order;
    private final @Nullable PartitionLists[] cache;

    /** The cached lists of one partition, indexed by N minus 1. */
    private record PartitionLists(List<NodeId> all, List<PreferenceList> byN) {}

    /**
     * @param order returns a partition's nodes as an immutable list, in order of preference
     */
    PreferenceLists(int partitions, IntFunction<List<NodeId>> order) {
        this.order = order;
        this.cache = new PartitionLists[partitions];
    }

    PreferenceList list(PartitionId partition, int n) {
        if (n < 1) {
            throw new IllegalArgumentException("n " + n + " is below 1");
        }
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
        List<NodeId> all = order.apply(partition);
        List<PreferenceList> byN = new ArrayList<>();
        for (int n = 1; n <= Math.min(MAX_CACHED_N, all.size()); n++) {
            byN.add(new PreferenceList(all, n));
        }
        return new PartitionLists(all, List.copyOf(byN));
    }
}
