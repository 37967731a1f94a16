package coterie.storage.map;

import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.EntryCounts;
import coterie.storage.version.EntryLayout;
import coterie.storage.version.PackedEntries;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a read has seen of a map's counters. A context alone cannot say that, because a share grows
 * under new dots, and a fold adds to a total under its old dot.
 *
 * @param shares how much of each share was seen, as in a {@link CounterRemoval}, by the {@linkplain
 *     Dot#fingerprint fingerprint} of its origin. It may omit those that have been idle longest
 * @param folds a checksum of the versions of the folded totals, which is 0 if there are none
 */
public record SeenCounters(SortedMap<Long, BigInteger> shares, long folds) {

    public static final SeenCounters NONE = new SeenCounters(Collections.emptySortedMap(), 0);

    /** The shares in a client's context take at most about 750 characters of a header. */
    public static final int MAX_SHARES_FOR_CLIENTS = 48;

    /** What a client's context says about these siblings. */
    public static SeenCounters forClient(Siblings siblings) {
        return siblings.values() instanceof PackedEntries packed
                ? packed.derive(SeenCounters.class, () -> of(siblings, MAX_SHARES_FOR_CLIENTS))
                : of(siblings, MAX_SHARES_FOR_CLIENTS);
    }

    public static SeenCounters of(Siblings siblings, int maxShares) {
        if (!siblings.hasCounters() || EntryCounts.of(siblings.values()).totals() == 0) {
            return NONE;
        }
        List<Sibling> shares = new ArrayList<>();
        long folds = 0;
        for (Sibling sibling : siblings.values()) {
            if (sibling.value().isCounterTotal() && sibling.value().revision() > 0) {
                folds += sibling.dot().fingerprint() * sibling.value().revision();
            } else if (EntryLayout.isShare(sibling.value())) {
                shares.add(sibling);
            }
        }
        SortedMap<Long, BigInteger> seen = new TreeMap<>();
        shares.stream()
                .sorted(Comparator.comparingLong(Sibling::writtenAtMillis).reversed())
                .limit(maxShares)
                .forEach(share ->
                        seen.put(
                                EntryLayout.originOf(share).fingerprint(),
                                CounterRemoval.of(Subtotal.of(share)).seen()));
        return new SeenCounters(seen, folds);
    }

    /**
     * Decides what a removal takes from some subtotals of a map.
     *
     * @param context the context of the same read
     * @param live the whole map, without its expired entries
     * @return null if a subtotal mixes increments that the read has seen with others, and they
     *     cannot be told apart
     */
    public CounterRemovals.@Nullable Plan plan(
            List<Sibling> totals, CausalContext context, Siblings live, long nowMillis) {
        CounterRemovals.Plan plan = new CounterRemovals.Plan();
        if (totals.isEmpty()) {
            return plan;
        }
        boolean mayHaveMissedFold =
                !context.covers(live.context())
                        && !context.isEmpty()
                        && totals.stream().anyMatch(total -> total.value().revision() > 0)
                        && of(live, 0).folds != folds;
        if (mayHaveMissedFold) {
            return null;
        }
        Map<CounterRemoval.Share, CounterRemoval> earlier = null;
        for (Sibling total : totals) {
            if (context.covers(total.dot())) {
                plan.removeWhole(total);
            } else if (context.covers(EntryLayout.originOf(total))) {
                Subtotal share = Subtotal.of(total);
                BigInteger seen = shares.get(share.share().origin().fingerprint());
                long seenCounter = context.vectorCounterOf(total.dot().actor());
                earlier = earlier == null ? CounterRemovals.byShare(live) : earlier;
                CounterRemoval removed = earlier.get(share.share());
                if (removed != null && removed.seenCounter() >= seenCounter) {
                    continue;
                }
                if (seen == null || !share.mayHaveHeld(seen)) {
                    return null;
                }
                plan.removePart(share, new CounterRemoval(share.share(), seenCounter, seen));
            }
        }
        // Another replica may be folding an old total that the read has missed into one that it has
        // seen. Removing the latter would then remove both.
        boolean mayBeFolding =
                totals.stream()
                        .anyMatch(total ->
                                !context.covers(total.dot())
                                        && CounterFolding.isOldEnough(total, nowMillis));
        return mayBeFolding && !plan.isEmpty() ? null : plan;
    }
}
