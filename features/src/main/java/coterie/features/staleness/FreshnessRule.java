package coterie.features.staleness;

import coterie.cluster.status.Freshness;
import coterie.cluster.status.Lag;
import coterie.storage.map.MapView;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.List;

/**
 * Decides whether a read was stale, from the records of the nodes that it did not use.
 *
 * <p>Suppose that the read has missed a write which {@code w} nodes had acknowledged before it
 * began. The read used none of those nodes, so each of them is either ahead of its result or
 * silent, and the read never counts as fresh. In a sloppy bucket, those nodes may be fallbacks.
 *
 * @param w the number of acknowledgements that the bucket's writes need
 * @param isSloppy whether fallbacks may acknowledge the bucket's writes
 * @param startMillis the wall clock when the read began
 * @param expiryMillis the instant at which all records are compared
 */
record FreshnessRule(
        int w, boolean isSloppy, boolean lastWriteWins, long startMillis, long expiryMillis) {

    /**
     * Some of the nodes that the read did not use.
     *
     * @param records the records of the nodes that have replied
     * @param silent the number of nodes that have not replied
     */
    record Others(List<Siblings> records, int silent) {
        static final Others NONE = new Others(List.of(), 0);
    }

    /**
     * @param undecided the nodes that are silent, or whose records cannot be compared
     */
    private record Comparison(int ahead, int undecided, long missedMillis) {
        Comparison plus(Comparison other) {
            return new Comparison(
                    ahead + other.ahead,
                    undecided + other.undecided,
                    Math.max(missedMillis, other.missedMillis));
        }
    }

    /** What a client sees. Contexts are left out, because purging makes them differ harmlessly. */
    private record View(List<Dot> values, MapView map) {}

    /**
     * @param result the merged record that the read has found
     * @param overlapsPrimaries whether the read is strict and overlaps {@code w}
     */
    Freshness judge(
            Siblings result, Others primaries, Others fallbacks, boolean overlapsPrimaries) {
        Comparison ofPrimaries = compare(result, primaries);
        Comparison ofAll = ofPrimaries.plus(compare(result, fallbacks));
        Comparison counted = isSloppy ? ofAll : ofPrimaries;
        boolean isGuaranteed = overlapsPrimaries && !isSloppy;
        // A missed write on fewer than w nodes may still be in flight. If it is too old for that,
        // and quorums need not overlap, the other nodes have lost it or never had it.
        if (counted.ahead >= w || (!isGuaranteed && counted.missedMillis > Lag.IN_FLIGHT_MILLIS)) {
            return Freshness.stale(counted.missedMillis);
        }
        if (counted.ahead + counted.undecided >= w) {
            return Freshness.of(Freshness.Doubt.SILENT_QUORUM);
        }
        if (isSloppy && ofPrimaries.undecided > 0) {
            return Freshness.of(Freshness.Doubt.SILENT_PRIMARY);
        }
        return ofAll.ahead + ofAll.undecided > 0
                ? Freshness.of(Freshness.Doubt.WEAKER_WRITE)
                : Freshness.FRESH;
    }

    private Comparison compare(Siblings result, Others others) {
        int ahead = 0;
        int undecided = others.silent;
        long missedMillis = Freshness.NO_AGE;
        for (Siblings other : others.records) {
            if (result.context().covers(other.context())) {
                continue;
            }
            try {
                Siblings merged = visible(result.merge(other));
                if (!looksTheSame(merged, visible(result))) {
                    ahead++;
                    missedMillis = Math.max(missedMillis, oldestMissedMillis(result, merged));
                }
            } catch (DivergedException _) {
                undecided++;
            }
        }
        return new Comparison(ahead, undecided, missedMillis);
    }

    private Siblings visible(Siblings record) {
        return record.visibleAt(expiryMillis, lastWriteWins);
    }

    /**
     * Whether a client would see the same in both records. Large maps are compared entry by entry,
     * because decoding them would stall the event loop, so any changed entry counts.
     */
    private static boolean looksTheSame(Siblings first, Siblings second) {
        return (first.isLargeMap() || second.isLargeMap())
                ? first.values().equals(second.values())
                : viewOf(first).equals(viewOf(second));
    }

    private static View viewOf(Siblings visible) {
        Siblings shown = visible.isAbsent() ? Siblings.NONE : visible;
        return new View(
                shown.values().stream()
                        .filter(sibling -> !sibling.value().isMapEntry())
                        .map(Sibling::dot)
                        .toList(),
                MapView.of(shown));
    }

    private long oldestMissedMillis(Siblings result, Siblings merged) {
        return merged.values().stream()
                .filter(sibling -> !result.context().covers(sibling.dot()))
                .mapToLong(sibling -> Math.max(0, startMillis - sibling.writtenAtMillis()))
                .max()
                .orElse(Freshness.NO_AGE);
    }
}
