package coterie.storage.update;

import coterie.storage.map.CounterRemovals;
import coterie.storage.map.MapReceipts;
import coterie.storage.map.SeenCounters;
import coterie.storage.version.CausalContext;
import coterie.storage.version.EntryCopies;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a write of the whole key treats a map that it replaces.
 *
 * @param mayReadFirst whether the write may end in {@link Change.VersionMismatch}, so that its
 *     coordinator reads the key and tries again
 */
public record RemovalPolicy(boolean mayReadFirst) {

    /** For a write that depends only on what its replica holds. */
    public static final RemovalPolicy LOCAL = new RemovalPolicy(false);

    /** Decides what the write takes from the map's counters, as {@link SeenCounters#plan} does. */
    static CounterRemovals.@Nullable Plan plan(
            Siblings before, CausalContext superseded, SeenCounters seen, long nowMillis) {
        List<Sibling> totals =
                before.hasCounters()
                        ? before.values().stream()
                                .filter(sibling -> sibling.value().isCounterTotal())
                                .toList()
                        : List.of();
        return seen.plan(
                totals,
                superseded,
                totals.isEmpty() ? before : before.withoutExpiredEntries(nowMillis),
                nowMillis);
    }

    /**
     * Keeps the map's receipts, removes the other copies of the removed entries, and records what
     * was removed from the counters.
     *
     * @param after the result of the write, which has superseded this context
     */
    static Siblings complete(
            Siblings before,
            Siblings after,
            CausalContext superseded,
            CounterRemovals.Plan plan,
            CounterRemovals.Writer writer) {
        if (!before.hasCounters()) {
            return after;
        }
        List<Sibling> removed =
                before.values().stream().filter(entry -> superseded.covers(entry.dot())).toList();
        List<Sibling> kept = new ArrayList<>(after.values());
        kept.removeAll(new HashSet<>(EntryCopies.of(removed, kept)));
        kept.removeIf(sibling -> sibling.value().isReceiptBlock());
        kept.addAll(MapReceipts.allIn(before));
        return CounterRemovals.record(before, after.with(after.context(), kept), plan, writer);
    }
}
