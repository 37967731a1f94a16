package coterie.replication.quorum;

import coterie.replication.api.Freshness;
import coterie.replication.api.Lag;
import coterie.storage.map.MapView;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.List;

/**
 * Decides whether a read was stale, from the records of the primaries that it did not use.
 *
 * <p>A write that {@code w} primaries had acknowledged before the read is on {@code w} of those, or
 * the read would have found it. Each of them is ahead or silent, so the read never counts as fresh.
 *
 * @param w the number of acknowledgements that the bucket's writes need
 * @param startMillis the wall clock when the read began
 * @param expiryMillis the instant at which all records are compared
 */
record FreshnessRule(int w, boolean lastWriteWins, long startMillis, long expiryMillis) {

    /** What a client sees. Contexts are left out, because purging makes them differ harmlessly. */
    private record View(List<Dot> values, MapView map) {}

    /**
     * @param result the merged record that the read has found
     * @param others the records of the other primaries
     * @param silent how many more primaries there are
     * @param isGuaranteed whether the read is strict and overlaps {@code w}
     */
    Freshness judge(Siblings result, List<Siblings> others, int silent, boolean isGuaranteed) {
        int ahead = 0;
        int undecided = silent;
        long missedMillis = Freshness.NO_AGE;
        for (Siblings other : others) {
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
        // A write on fewer primaries is still in flight, unless fallbacks have acknowledged it.
        if (ahead >= w || (!isGuaranteed && missedMillis > Lag.IN_FLIGHT_MILLIS)) {
            return new Freshness(Freshness.Result.STALE, missedMillis);
        }
        return ahead + undecided >= w ? Freshness.UNKNOWN : Freshness.FRESH;
    }

    private Siblings visible(Siblings record) {
        return record.visibleAt(expiryMillis, lastWriteWins);
    }

    /** Decoding a large map would stall the event loop, so any changed entry counts. */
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
