package coterie.storage.update;

import coterie.storage.map.CounterRemovals;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;

/**
 * How a write of the whole key treats a map that it replaces.
 *
 * @param mayReadFirst whether the write may end in {@link Change.VersionMismatch}, so that its
 *     coordinator reads the key and tries again
 */
public record RemovalPolicy(boolean mayReadFirst) {

    /** For a write that depends only on what its replica holds. */
    public static final RemovalPolicy LOCAL = new RemovalPolicy(false);

    /**
     * Removes the subtotals that have grown since the client's read, and records the removed
     * shares.
     *
     * @param after the result of the write, which has superseded this context
     */
    Siblings removeCounters(
            Siblings before,
            Siblings after,
            CausalContext superseded,
            CounterRemovals.Writer writer) {
        if (!before.hasCounters()) {
            return after;
        }
        List<Sibling> kept = new ArrayList<>(after.values());
        kept.removeIf(sibling -> CounterRemovals.mayIncludeSeen(sibling, superseded));
        List<Sibling> removed =
                before.values().stream()
                        .filter(sibling -> CounterRemovals.mayIncludeSeen(sibling, superseded))
                        .toList();
        return CounterRemovals.record(before, Siblings.of(after.context(), kept), removed, writer);
    }
}
