package coterie.storage.version;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/**
 * Decides which entries of a map have expired.
 *
 * <p>Markers whose periods overlap form a <em>generation</em>, which ends with the last of them. An
 * entry has expired if a marker of an ended generation covers it, or if it was written before that
 * end. An update after the end begins a new generation beside the old one.
 *
 * <p>A replica only hides expired entries, because it may have missed a renewal. If it removed
 * them, its context would remove them from the renewed map too.
 */
public final class MapExpiry {

    private static final MapExpiry NONE = new MapExpiry(List.of(), _ -> false);

    /** Sorted by their end, the latest first. */
    private final List<ExpiryMarker> markers;

    private final List<ExpiryMarker> live = new ArrayList<>();
    private final List<ExpiryMarker> ended = new ArrayList<>();

    private MapExpiry(List<ExpiryMarker> markers, Predicate<ExpiryMarker> hasPassed) {
        this.markers = markers;
        long liveSinceMillis = Value.NEVER;
        for (ExpiryMarker marker : markers) {
            if (!hasPassed.test(marker)) {
                liveSinceMillis = Math.min(liveSinceMillis, marker.sinceMillis());
            }
        }
        for (ExpiryMarker marker : markers) {
            if (marker.endMillis() > liveSinceMillis) {
                liveSinceMillis = Math.min(liveSinceMillis, marker.sinceMillis());
                live.add(marker);
            } else {
                ended.add(marker);
            }
        }
    }

    /** Returns the state without consulting a clock: only sealed markers count as passed. */
    public static MapExpiry of(List<Sibling> siblings) {
        if (!hasMarkers(siblings)) {
            return NONE;
        }
        List<ExpiryMarker> stored = markersOf(siblings).stream().map(ExpiryMarker::decode).toList();
        List<ExpiryMarker> markers = new ArrayList<>();
        for (ExpiryMarker marker : stored) {
            ExpiryMarker shortest = marker;
            for (ExpiryMarker other : stored) {
                shortest = shortest.shortenedBy(other);
            }
            markers.add(shortest);
        }
        markers.sort(Comparator.comparingLong(ExpiryMarker::endMillis).reversed());
        return new MapExpiry(markers, ExpiryMarker::isSealed);
    }

    static List<Sibling> markersOf(List<Sibling> siblings) {
        List<Sibling> candidates =
                siblings instanceof PackedEntries packed
                        ? packed.select(hash -> hash == EntryLayout.EXPIRY_MARKER_HASH)
                        : siblings;
        return candidates.stream().filter(sibling -> sibling.value().isExpiryMarker()).toList();
    }

    public static boolean hasMarkers(List<Sibling> siblings) {
        if (siblings instanceof PackedEntries packed) {
            return packed.counts().markers() > 0;
        }
        for (int i = 0; i < siblings.size(); i++) {
            if (siblings.get(i).value().isExpiryMarker()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the state at this time, or at the start of the latest generation if that is later. On
     * a node with a slow clock, an ended generation would otherwise seem live, and merge with the
     * next one.
     */
    public MapExpiry at(long nowMillis) {
        if (markers.isEmpty()) {
            return this;
        }
        long millis =
                markers.stream().mapToLong(ExpiryMarker::sinceMillis).reduce(nowMillis, Math::max);
        return new MapExpiry(
                markers, marker -> marker.isSealed() || marker.expiresAtMillis() <= millis);
    }

    /** The state in which only these markers have passed. */
    public MapExpiry endingOnly(Predicate<Sibling> hasPassed) {
        return new MapExpiry(markers, marker -> hasPassed.test(marker.sibling()));
    }

    /** The state in which the generations of the latest ended markers have not ended. */
    public MapExpiry sparing(int markerCount) {
        return ended.size() <= markerCount
                ? NONE
                : new MapExpiry(markers, ended.subList(markerCount, ended.size())::contains);
    }

    public boolean hasEndedGeneration() {
        return !ended.isEmpty();
    }

    /** Whether the sibling is an entry or a marker of an ended generation. */
    public boolean hasExpired(Sibling sibling) {
        return !ended.isEmpty()
                && sibling.value().isMapEntry()
                && !sibling.value().outlivesMap()
                && precedesEnd(sibling);
    }

    /** Whether the sibling was written in an ended generation. */
    public boolean precedesEnd(Sibling sibling) {
        if (ended.isEmpty()) {
            return false;
        }
        if (sibling.writtenAtMillis() < ended.getFirst().endMillis()) {
            return true;
        }
        for (ExpiryMarker marker : ended) {
            if (marker.scope().covers(sibling.dot())) {
                return true;
            }
        }
        return false;
    }

    /** Whether there are only tombstones, markers, removals, receipts and expired entries. */
    public boolean leavesNothingOf(List<Sibling> siblings) {
        // Search from the end, where an actor's latest entries are. Those are the least likely to
        // have expired.
        for (int i = siblings.size() - 1; i >= 0; i--) {
            Sibling sibling = siblings.get(i);
            if (!sibling.isTombstone()
                    && !sibling.value().isExpiryMarker()
                    && !sibling.value().outlivesMap()
                    && !hasExpired(sibling)) {
                return false;
            }
        }
        return true;
    }

    /** When the current generation expires, or {@link Value#NEVER}. */
    public long expiresAtMillis() {
        return live.isEmpty() ? Value.NEVER : live.getFirst().expiresAtMillis();
    }

    /** Entries that are written before this time expire with the current generation. */
    public long endMillis() {
        return live.isEmpty() ? Value.NEVER : live.getFirst().endMillis();
    }

    /** The markers of the current generation. */
    public List<Sibling> liveMarkers() {
        return live.isEmpty() ? List.of() : live.stream().map(ExpiryMarker::sibling).toList();
    }

    /**
     * The earliest write time that a new entry may have: the start of the generation that it joins.
     */
    public long sinceMillis(long nowMillis) {
        return live.stream()
                .mapToLong(ExpiryMarker::sinceMillis)
                .min()
                .orElse(
                        ended.isEmpty()
                                ? nowMillis
                                : Math.max(nowMillis, ended.getFirst().endMillis()));
    }

    /**
     * Whether a new marker can take precedence over another replica's markers without replacing
     * them. They must be of the current generation, and written before the new expiry. See {@link
     * ExpiryMarker#shortenedBy}.
     */
    public boolean canOverrule(MapExpiry other, long nowMillis, long expiryMillis) {
        return !live.isEmpty()
                && !other.live.isEmpty()
                && sinceMillis(nowMillis) == other.sinceMillis(nowMillis)
                && other.liveMarkers().stream()
                        .allMatch(marker -> marker.writtenAtMillis() < expiryMillis);
    }

    /**
     * The marker that replaces the {@link #liveMarkers}.
     *
     * @param context covers the update, and all changes that it follows
     */
    public Sibling nextMarker(Dot dot, CausalContext context, long nowMillis, long expiryMillis) {
        long sinceMillis = sinceMillis(nowMillis);
        return new Sibling(
                dot,
                Math.max(nowMillis, sinceMillis),
                ExpiryMarker.encode(sinceMillis, expiryMillis, dot, context));
    }

    /** When the next marker can be sealed, or {@link Value#NEVER}. */
    long nextSealMillis() {
        long earliestMillis = Value.NEVER;
        for (int i = 0; i < markers.size(); i++) {
            if (!markers.get(i).isSealed()) {
                earliestMillis = Math.min(earliestMillis, markers.get(i).expiresAtMillis());
            }
        }
        return earliestMillis;
    }

    /** Raises the revision of a counter's removal to 1 if it has waited for an ended generation. */
    Sibling applyIfEnded(Sibling sibling) {
        if (!(sibling.value() instanceof Content content
                && content.isCounterRemoval()
                && precedesEnd(sibling))) {
            return sibling;
        }
        byte[] bytes = content.bytes().clone();
        bytes[0] = 1;
        return sibling.withValue(new Content(Content.MAP_ENTRY_TYPE, bytes));
    }

    /** Seals the sibling if it is a marker whose expiry has passed. */
    Sibling sealIfPassed(Sibling sibling, long nowMillis) {
        for (ExpiryMarker marker : markers) {
            if (marker.sibling().dot().equals(sibling.dot())
                    && !marker.isSealed()
                    && marker.expiresAtMillis() <= nowMillis) {
                return marker.sealed();
            }
        }
        return sibling;
    }
}
