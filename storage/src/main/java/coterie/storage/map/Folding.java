package coterie.storage.map;

import coterie.storage.version.Actor;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The rules by which a counter's totals are summed into one. Each crash of a replica and each
 * increment with a request id leaves a total.
 *
 * <p>Each replica first {@linkplain #list lists} the totals that cannot change any more. After it
 * has proved that no hint or message hides another version of them, it names those that are
 * {@linkplain #unchanged unchanged}. One replica then {@linkplain #fold folds} what all have named.
 */
public final class Folding {

    /** For so long a client may repeat an increment with a request id. */
    public static final long RETRY_MILLIS = 600_000;

    /** A few totals cost less than the work to fold them. More than any key has replicas. */
    public static final int KEPT_TOTALS = 16;

    private static final int KEPT_IN_ALL_COUNTERS = 64;

    private Folding() {}

    private record Total(Sibling sibling, MapEntry entry) {}

    private static List<Total> totals(Siblings siblings) {
        List<Total> totals = new ArrayList<>();
        for (Sibling sibling : siblings.values()) {
            if (sibling.value().isTotal()) {
                totals.add(new Total(sibling, Objects.requireNonNull(MapEntry.of(sibling))));
            }
        }
        return totals;
    }

    /**
     * Whether the map has too many request ids or totals.
     *
     * @param copies its number of replicas, each of which keeps a total that cannot be folded
     */
    public static boolean isDue(Siblings siblings, int copies) {
        if (siblings.values().size() <= KEPT_TOTALS) {
            return false;
        }
        Map<String, Integer> counts = new HashMap<>();
        int foldable = 0;
        for (Sibling sibling : siblings.values()) {
            MapEntry entry = sibling.value().isTotal() ? MapEntry.of(sibling) : null;
            if (entry != null) {
                int count =
                        counts.merge(entry.hasRequestId() ? "" : entry.field(), 1, Integer::sum);
                foldable += count > copies + 1 ? 1 : 0;
                if (count > KEPT_TOTALS || foldable > KEPT_IN_ALL_COUNTERS) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * The totals that this replica will not increase, and whose requests are no longer repeated.
     *
     * @param own the replica's actor for the key
     * @param clusterMillis the cluster time, or {@link coterie.storage.version.Value#NO_TIME}
     */
    public static List<TotalVersion> list(
            Siblings siblings, @Nullable Actor own, long clusterMillis) {
        List<TotalVersion> listed = new ArrayList<>();
        for (Total total : totals(siblings)) {
            Sibling sibling = total.sibling();
            boolean mayGrow = total.entry().isRunningTotal() && sibling.dot().actor().equals(own);
            boolean mayBeRepeated =
                    total.entry().hasRequestId()
                            && sibling.writtenAtMillis() + RETRY_MILLIS >= clusterMillis;
            if (!mayGrow && !mayBeRepeated) {
                listed.add(TotalVersion.of(sibling));
            }
        }
        return listed;
    }

    /**
     * The listed totals that the siblings still have. A request id is included only with all of its
     * entries, or the rest would count again.
     */
    public static List<TotalVersion> unchanged(Siblings siblings, List<TotalVersion> listed) {
        return select(siblings, listed).stream()
                .map(total -> TotalVersion.of(total.sibling()))
                .toList();
    }

    private static List<Total> select(Siblings siblings, List<TotalVersion> versions) {
        Set<TotalVersion> wanted = new HashSet<>(versions);
        Set<MapEntry.Identity> split = new HashSet<>();
        List<Total> selected = new ArrayList<>();
        for (Total total : totals(siblings)) {
            if (wanted.contains(TotalVersion.of(total.sibling()))) {
                selected.add(total);
            } else if (total.entry().hasRequestId()) {
                split.add(total.entry().identity());
            }
        }
        selected.removeIf(total -> split.contains(total.entry().identity()));
        return selected;
    }

    /**
     * Sums each counter's agreed totals into the one with the least dot. A new dot would survive a
     * concurrent delete.
     */
    public static Siblings fold(Siblings siblings, List<TotalVersion> agreed) {
        Map<String, List<Total>> byField = new TreeMap<>();
        for (Total total : select(siblings, agreed)) {
            byField.computeIfAbsent(total.entry().field(), _ -> new ArrayList<>()).add(total);
        }
        SortedMap<Dot, Sibling> values = new TreeMap<>();
        siblings.values().forEach(sibling -> values.put(sibling.dot(), sibling));
        for (List<Total> parts : byField.values()) {
            if (parts.size() > 1 || parts.getFirst().entry().hasRequestId()) {
                parts.forEach(part -> values.remove(part.sibling().dot()));
                values.put(parts.getFirst().sibling().dot(), sum(parts));
            }
        }
        return Siblings.of(siblings.context(), List.copyOf(values.values()));
    }

    private static Sibling sum(List<Total> parts) {
        Set<MapEntry.Identity> counted = new HashSet<>();
        BigInteger sum = BigInteger.ZERO;
        long revision = 0;
        for (Total part : parts) {
            MapEntry entry = part.entry();
            if (!entry.hasRequestId() || counted.add(entry.identity())) {
                sum = sum.add(entry.total());
            }
            revision = Math.max(revision, entry.revision());
        }
        Total first = parts.getFirst();
        MapEntry folded =
                new MapEntry(MapEntry.Kind.COUNTER, first.entry().field(), "", sum, revision + 1);
        return new Sibling(
                first.sibling().dot(), first.sibling().writtenAtMillis(), folded.toContent());
    }
}
