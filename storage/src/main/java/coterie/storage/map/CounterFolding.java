package coterie.storage.map;

import coterie.ring.Replicas;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.EntryCounts;
import coterie.storage.version.EntryLayout;
import coterie.storage.version.MapExpiry;
import coterie.storage.version.PackedEntries;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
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
     * A map with at most this many totals is not folded, because keeping them is cheaper. The limit
     * exceeds any key's replica count in one region, since each replica keeps a total that cannot
     * be folded.
     */
    public static final int MAX_UNFOLDED_TOTALS = 16;

    private static final int MAX_FOLDABLE_PER_MAP = 64;

    /** About 80 receipts. A map with fewer keeps them, because that is cheaper than a fold. */
    private static final int MAX_UNFOLDED_RECEIPT_BYTES = 1 << 10;

    private CounterFolding() {}

    /**
     * Whether the map has too many request ids, receipts, totals or idle removals, or expired
     * entries beside live ones. A map that has expired as a whole is purged instead.
     *
     * @param replicaCount the number of the map's replicas in all regions, each of which keeps a
     *     total that cannot be folded
     */
    public static boolean isDue(Siblings siblings, int replicaCount) {
        if (MapExpiry.of(siblings.values()).hasEndedGeneration()) {
            return !siblings.isAbsent();
        }
        EntryCounts entryCounts = EntryCounts.of(siblings.values());
        if (hasSurplusRemovals(siblings, entryCounts)
                || (hasSurplusReceipts(entryCounts) && !siblings.isAbsent())) {
            return true;
        }
        if (entryCounts.totals() <= MAX_UNFOLDED_TOTALS) {
            return false;
        }
        if (entryCounts.idEntries() > MAX_UNFOLDED_TOTALS) {
            return true;
        }
        Map<String, Integer> counts = new HashMap<>();
        int maxCount = MAX_UNFOLDED_TOTALS + Math.max(0, replicaCount - Replicas.MAX_COUNT);
        int foldableCount = 0;
        for (Sibling sibling : siblings.values()) {
            MapEntry entry = sibling.value().isCounterTotal() ? MapEntry.of(sibling) : null;
            if (entry != null) {
                int count =
                        counts.merge(entry.hasRequestId() ? "" : entry.field(), 1, Integer::sum);
                foldableCount += count > replicaCount + 1 ? 1 : 0;
                if (count > maxCount || foldableCount > MAX_FOLDABLE_PER_MAP) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * Whether the map has enough idle counter removals for a fold to drop them. A key that now
     * holds a plain value should keep none. A deleted key needs no fold, because it is purged.
     */
    private static boolean hasSurplusRemovals(Siblings siblings, EntryCounts counts) {
        int maxCount = counts.entries() == 0 ? 0 : MAX_UNFOLDED_TOTALS;
        return counts.removals() > maxCount
                && !siblings.isAbsent()
                && CounterRemovals.idle(siblings.values()).size() > maxCount;
    }

    private static boolean hasSurplusReceipts(EntryCounts counts) {
        return counts.receipts() > (counts.entries() == 0 ? 0 : MAX_UNFOLDED_TOTALS)
                || counts.receiptBytes() > MAX_UNFOLDED_RECEIPT_BYTES;
    }

    /** Whether {@link #isDue} must be evaluated again, which decodes all counters of a map. */
    public static boolean mayChangeDue(Siblings before, Siblings after, int replicaCount) {
        if (MapExpiry.of(before.values()).hasEndedGeneration()
                || MapExpiry.of(after.values()).hasEndedGeneration()) {
            return true;
        }
        if (!(before.values() instanceof PackedEntries earlier
                && after.values() instanceof PackedEntries later)) {
            return mayBeDue(before) || mayBeDue(after);
        }
        if (earlier.counts().removals() != later.counts().removals()
                || hasSurplusReceipts(earlier.counts()) != hasSurplusReceipts(later.counts())
                || (earlier.counts().entries() == 0) != (later.counts().entries() == 0)) {
            return true;
        }
        int earlierIds = earlier.counts().idEntries();
        int laterIds = later.counts().idEntries();
        if (earlierIds != laterIds || later.counts().totals() < earlier.counts().totals()) {
            return true;
        }
        if (later.counts().totals() == earlier.counts().totals()) {
            return false;
        }
        Map<Integer, Integer> counts = new HashMap<>();
        for (Sibling total :
                EntrySearch.sameIdentityAs(earlier.compareWith(later).onlyThere(), later)) {
            if (counts.merge(EntrySearch.hashOf(total), 1, Integer::sum) > replicaCount + 1) {
                return true;
            }
        }
        return false;
    }

    private static boolean mayBeDue(Siblings siblings) {
        return siblings.hasMapEntries()
                ? siblings.values().size() > MAX_UNFOLDED_TOTALS
                        || hasSurplusReceipts(EntryCounts.of(siblings.values()))
                : siblings.hasCounters();
    }

    /**
     * The totals that this replica will not increase, and that are {@link #isOldEnough old enough}.
     * Sealed expiry markers, removals and old receipts are listed too.
     *
     * @param localActor the replica's actor for the key
     * @param clusterMillis the cluster time, or {@link coterie.storage.version.Value#NO_TIME}
     */
    public static List<CounterSubtotalVersion> listCandidates(
            Siblings siblings, @Nullable Actor localActor, long clusterMillis) {
        List<CounterSubtotalVersion> candidates = new ArrayList<>();
        for (Sibling sibling : siblings.values()) {
            if (sibling.value().isCounterRemoval()
                    || (sibling.value().isReceiptBlock() && isOldEnough(sibling, clusterMillis))
                    || (sibling.value().isExpiryMarker() && sibling.value().revision() > 0)) {
                candidates.add(CounterSubtotalVersion.of(sibling));
            }
            if (!sibling.value().isCounterTotal()) {
                continue;
            }
            boolean hasIds = EntryLayout.holdsRequestIds(sibling.value());
            boolean mayGrow =
                    !hasIds
                            && sibling.value().revision() == 0
                            && sibling.dot().actor().equals(localActor);
            if (!mayGrow && isOldEnough(sibling, clusterMillis)) {
                candidates.add(CounterSubtotalVersion.of(sibling));
            }
        }
        return candidates;
    }

    /**
     * Whether a fold may take a total or a receipt. Until then, its requests can be retried, and a
     * removal can tell its increments from earlier ones.
     */
    static boolean isOldEnough(Sibling sibling, long clusterMillis) {
        return sibling.writtenAtMillis() + RETRY_WINDOW_MILLIS < clusterMillis;
    }

    /**
     * The candidates that are still among the siblings, and that can be folded without counting a
     * request id twice.
     *
     * <p>Single increments with the same id are included either all or not at all. Retries could
     * chain blocks together without end, so a fold instead leaves a block's id to any entry that
     * stays. The folding replica is certain to have that entry only if it was here at the listing.
     *
     * @param listedContext the map's context when the candidates were listed
     */
    public static List<CounterSubtotalVersion> unchangedCandidates(
            Siblings siblings,
            List<CounterSubtotalVersion> candidates,
            CausalContext listedContext) {
        Set<CounterSubtotalVersion> wanted = new HashSet<>(candidates);
        Stream<CounterSubtotalVersion> markers =
                Stream.concat(
                                MapReceipts.idle(siblings).stream(),
                                siblings.values().stream()
                                        .filter(sibling ->
                                                sibling.value().isExpiryMarker()
                                                        || sibling.value().isCounterRemoval()))
                        .map(CounterSubtotalVersion::of)
                        .filter(wanted::contains);
        Stream<CounterSubtotalVersion> subtotals =
                Subtotal.byField(siblings).values().stream()
                        .flatMap(totals -> select(totals, wanted, listedContext).stream())
                        .map(total -> CounterSubtotalVersion.of(total.sibling()));
        return Stream.concat(markers, subtotals)
                .sorted(Comparator.comparing(CounterSubtotalVersion::dot))
                .toList();
    }

    private static List<Subtotal> select(
            List<Subtotal> totals,
            Set<CounterSubtotalVersion> wanted,
            CausalContext listedContext) {
        List<Subtotal> selected = new ArrayList<>();
        List<Subtotal> staying = new ArrayList<>();
        for (Subtotal total : totals) {
            (wanted.contains(CounterSubtotalVersion.of(total.sibling())) ? selected : staying)
                    .add(total);
        }
        CountedIds stayingIds = idsOf(staying);
        staying.removeIf(total -> listedContext.covers(total.sibling().dot()));
        CountedIds idsSinceListing = idsOf(staying);
        selected.removeIf(
                total -> (total.isBlock() ? idsSinceListing : stayingIds).containsAnyOf(total));
        return selected;
    }

    private static CountedIds idsOf(List<Subtotal> totals) {
        CountedIds ids = new CountedIds(totals);
        BigInteger _ = ids.count(totals);
        return ids;
    }

    /**
     * Sums each counter's confirmed totals into the total with the smallest dot. The dot is reused
     * because a new dot would survive a concurrent delete.
     *
     * <p>It also drops the confirmed removals whose share is gone. The share's actor has seen them,
     * and whatever it wrote before that has arrived. So it does with the confirmed receipts that
     * hide nothing.
     */
    public static Siblings fold(Siblings siblings, List<CounterSubtotalVersion> confirmed) {
        Set<CounterSubtotalVersion> wanted = new HashSet<>(confirmed);
        SortedMap<Dot, Sibling> values = new TreeMap<>();
        siblings.values().forEach(sibling -> values.put(sibling.dot(), sibling));
        Subtotal.byField(siblings)
                .forEach((field, totals) -> {
                    List<Subtotal> parts = select(totals, wanted, siblings.context());
                    if (parts.size() > 1 || (parts.size() == 1 && parts.getFirst().ids() != null)) {
                        parts.forEach(part -> values.remove(part.sibling().dot()));
                        List<Subtotal> staying = new ArrayList<>(totals);
                        staying.removeIf(total -> !values.containsKey(total.sibling().dot()));
                        CountedIds counted = new CountedIds(totals);
                        BigInteger _ = counted.count(staying);
                        Sibling folded = folded(field, parts, counted.count(parts));
                        if (!parts.stream().allMatch(Subtotal::isEmpty)) {
                            values.put(folded.dot(), folded);
                        }
                    }
                });
        for (Sibling removal : CounterRemovals.idle(List.copyOf(values.values()))) {
            if (wanted.contains(CounterSubtotalVersion.of(removal))) {
                values.remove(removal.dot());
            }
        }
        for (Sibling block : MapReceipts.idle(siblings)) {
            if (wanted.contains(CounterSubtotalVersion.of(block))) {
                values.remove(block.dot());
            }
        }
        return siblings.with(siblings.context(), List.copyOf(values.values()));
    }

    /**
     * Removes the generations whose markers all replicas have confirmed, so that no renewal of them
     * exists.
     */
    public static Siblings withoutConfirmedExpired(
            Siblings siblings, List<CounterSubtotalVersion> confirmed) {
        return siblings.withoutEndedGenerations(
                MapExpiry.of(siblings.values())
                        .endingOnly(
                                marker -> confirmed.contains(CounterSubtotalVersion.of(marker))));
    }

    private static Sibling folded(String field, List<Subtotal> parts, BigInteger sum) {
        long revision = 0;
        for (Subtotal part : parts) {
            revision = Math.max(revision, part.sibling().value().revision());
        }
        Sibling first = parts.getFirst().sibling();
        MapEntry folded = new MapEntry(MapEntry.Kind.COUNTER, field, "", sum, revision + 1);
        return new Sibling(first.dot(), first.writtenAtMillis(), folded.toContent());
    }
}
