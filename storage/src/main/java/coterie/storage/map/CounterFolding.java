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
 * The rules for <em>folding</em>, which compacts a counter in a map. A counter's value is the sum
 * of its subtotals. Each crash of a replica and each increment with a request id adds a subtotal,
 * and folding replaces several subtotals by their sum.
 *
 * <p>Each replica first {@linkplain #listCandidates lists} the subtotals that cannot change any
 * more. After it has proved that no hint or message in flight holds another version of them, it
 * confirms those that are {@linkplain #unchangedCandidates unchanged}. One replica then {@linkplain
 * #fold folds} the subtotals that all replicas have confirmed.
 */
public final class CounterFolding {

    /** How long a client may retry an increment with a request id. */
    public static final long RETRY_WINDOW_MILLIS = 600_000;

    /**
     * Keeping a few totals is cheaper than folding them. This limit exceeds any key's replica
     * count.
     */
    public static final int MAX_UNFOLDED_TOTALS = 16;

    private static final int MAX_FOLDABLE_PER_MAP = 64;

    private CounterFolding() {}

    private record Subtotal(Sibling sibling, MapEntry entry) {}

    private static List<Subtotal> subtotalsOf(Siblings siblings) {
        List<Subtotal> totals = new ArrayList<>();
        for (Sibling sibling : siblings.values()) {
            if (sibling.value().isCounterTotal()) {
                totals.add(new Subtotal(sibling, Objects.requireNonNull(MapEntry.of(sibling))));
            }
        }
        return totals;
    }

    /**
     * Whether the map has too many request ids or totals.
     *
     * @param replicaCount the number of the map's replicas, each of which keeps a total that cannot
     *     be folded
     */
    public static boolean isDue(Siblings siblings, int replicaCount) {
        if (siblings.values().size() <= MAX_UNFOLDED_TOTALS) {
            return false;
        }
        Map<String, Integer> counts = new HashMap<>();
        int foldableCount = 0;
        for (Sibling sibling : siblings.values()) {
            MapEntry entry = sibling.value().isCounterTotal() ? MapEntry.of(sibling) : null;
            if (entry != null) {
                int count =
                        counts.merge(entry.hasRequestId() ? "" : entry.field(), 1, Integer::sum);
                foldableCount += count > replicaCount + 1 ? 1 : 0;
                if (count > MAX_UNFOLDED_TOTALS || foldableCount > MAX_FOLDABLE_PER_MAP) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * The totals that this replica will not increase, and whose requests can no longer be retried.
     *
     * @param localActor the replica's actor for the key
     * @param clusterMillis the cluster time, or {@link coterie.storage.version.Value#NO_TIME}
     */
    public static List<CounterSubtotalVersion> listCandidates(
            Siblings siblings, @Nullable Actor localActor, long clusterMillis) {
        List<CounterSubtotalVersion> candidates = new ArrayList<>();
        for (Subtotal total : subtotalsOf(siblings)) {
            Sibling sibling = total.sibling();
            boolean mayGrow =
                    total.entry().isRunningTotal() && sibling.dot().actor().equals(localActor);
            boolean mayBeRetried =
                    total.entry().hasRequestId()
                            && sibling.writtenAtMillis() + RETRY_WINDOW_MILLIS >= clusterMillis;
            if (!mayGrow && !mayBeRetried) {
                candidates.add(CounterSubtotalVersion.of(sibling));
            }
        }
        return candidates;
    }

    /**
     * The candidates that are still among the siblings. Entries with the same request id are
     * included either all or not at all, because an entry left behind would be counted a second
     * time.
     */
    public static List<CounterSubtotalVersion> unchangedCandidates(
            Siblings siblings, List<CounterSubtotalVersion> candidates) {
        return select(siblings, candidates).stream()
                .map(total -> CounterSubtotalVersion.of(total.sibling()))
                .toList();
    }

    private static List<Subtotal> select(Siblings siblings, List<CounterSubtotalVersion> versions) {
        Set<CounterSubtotalVersion> wantedVersions = new HashSet<>(versions);
        Set<MapEntry.Identity> partlySelected = new HashSet<>();
        List<Subtotal> selected = new ArrayList<>();
        for (Subtotal total : subtotalsOf(siblings)) {
            if (wantedVersions.contains(CounterSubtotalVersion.of(total.sibling()))) {
                selected.add(total);
            } else if (total.entry().hasRequestId()) {
                partlySelected.add(total.entry().identity());
            }
        }
        selected.removeIf(total -> partlySelected.contains(total.entry().identity()));
        return selected;
    }

    /**
     * Sums each counter's confirmed totals into the total with the smallest dot. The dot is reused
     * because a new dot would survive a concurrent delete.
     */
    public static Siblings fold(Siblings siblings, List<CounterSubtotalVersion> confirmed) {
        Map<String, List<Subtotal>> byField = new TreeMap<>();
        for (Subtotal total : select(siblings, confirmed)) {
            byField.computeIfAbsent(total.entry().field(), _ -> new ArrayList<>()).add(total);
        }
        SortedMap<Dot, Sibling> values = new TreeMap<>();
        siblings.values().forEach(sibling -> values.put(sibling.dot(), sibling));
        for (List<Subtotal> parts : byField.values()) {
            if (parts.size() > 1 || parts.getFirst().entry().hasRequestId()) {
                parts.forEach(part -> values.remove(part.sibling().dot()));
                values.put(parts.getFirst().sibling().dot(), sum(parts));
            }
        }
        return Siblings.of(siblings.context(), List.copyOf(values.values()));
    }

    private static Sibling sum(List<Subtotal> parts) {
        Set<MapEntry.Identity> counted = new HashSet<>();
        BigInteger sum = BigInteger.ZERO;
        long revision = 0;
        for (Subtotal part : parts) {
            MapEntry entry = part.entry();
            if (!entry.hasRequestId() || counted.add(entry.identity())) {
                sum = sum.add(entry.total());
            }
            revision = Math.max(revision, entry.revision());
        }
        Subtotal first = parts.getFirst();
        MapEntry folded =
                new MapEntry(MapEntry.Kind.COUNTER, first.entry().field(), "", sum, revision + 1);
        return new Sibling(
                first.sibling().dot(), first.sibling().writtenAtMillis(), folded.toContent());
    }
}
