package coterie.storage.merkle;

import coterie.ring.HashRange;
import coterie.ring.Key;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Digests of key ranges within a shard's collections. The keys of a collection share one hash, so
 * no Merkle tree can separate them.
 *
 * <p>One in {@value #MEAN_KEYS} stored keys is a <em>boundary</em>. This depends only on the key,
 * so replicas agree without coordination. A <em>segment</em> has the records after one boundary and
 * up to the next of the same collection. Its sum is either exact or unknown. An unknown sum or a
 * missing boundary only makes repair list more keys.
 *
 * <p>Not thread-safe.
 */
public final class CollectionSegments {
    /** Must not change, or replicas of different releases would lose their common boundaries. */
    static final int MEAN_KEYS = 512;

    /**
     * The limit on a shard's boundaries, which bounds their memory. Further boundaries are ignored,
     * so segments grow longer.
     */
    static final int MAX_BOUNDARIES = 1 << 18;

    /**
     * A query visits at most about this many segments, because it runs on the writer's thread, and
     * writes wait for it.
     */
    static final int MAX_SEGMENTS_PER_QUERY = 4_096;

    /** A place in storage order. A null key precedes all keys of its hash. */
    private record Position(long hash, @Nullable Key key) implements Comparable<Position> {
        private static final Comparator<@Nullable Key> KEY_ORDER =
                Comparator.nullsFirst(Comparator.<Key>naturalOrder());

        Position(Key key) {
            this(key.hash(), key);
        }

        Key boundary() {
            return Objects.requireNonNull(key);
        }

        @Override
        public int compareTo(Position other) {
            return hash == other.hash
                    ? KEY_ORDER.compare(key, other.key)
                    : Long.compareUnsigned(hash, other.hash);
        }
    }

    /** By the segment's end. The first boundary of a collection ends no segment, and has no sum. */
    private final NavigableMap<Position, @Nullable SegmentSum> sums = new TreeMap<>();

    private final SequencedSet<Key> toScan = new LinkedHashSet<>();
    private final Set<Key> changed = new LinkedHashSet<>();
    private @Nullable SegmentScan scan;
    private boolean hasAllBoundaries;

    /** Creates an index without boundaries, which is complete only for an empty shard. */
    public CollectionSegments(boolean isShardEmpty) {
        hasAllBoundaries = isShardEmpty;
    }

    public static boolean isBoundary(Key key) {
        return key.fullKeyHash() % MEAN_KEYS == 0
                && Key.isWithinOneCollection(key.bucket(), key.bytes());
    }

    /**
     * False while the keys that were stored before this index have to be searched for boundaries.
     */
    public boolean hasAllBoundaries() {
        return hasAllBoundaries;
    }

    public void onAllBoundariesAdded() {
        hasAllBoundaries = true;
    }

    /** Applies a committed change to a record. */
    public void apply(RecordChange change) {
        Key key = change.key();
        if (isBoundary(key)) {
            if (change.after() == null) {
                removeBoundary(key);
            } else {
                addBoundary(key);
            }
        }
        Key end = endOfSegmentWith(key);
        if (end == null) {
            return;
        }
        SegmentSum sum = sums.get(new Position(end));
        if (change.wasCorrupt()) {
            rescan(end);
        } else if (sum != null) {
            setSum(end, sum.minus(change.before()).plus(change.after()));
        } else if (scan != null && scan.end().equals(end)) {
            scan.apply(change);
        } else {
            toScan.add(end);
        }
    }

    public void addBoundary(Key key) {
        if (sums.size() < MAX_BOUNDARIES && !sums.containsKey(new Position(key))) {
            setSum(key, null);
            toScan.add(key);
            rescanSegmentAfter(key);
        }
    }

    private void removeBoundary(Key key) {
        if (sums.containsKey(new Position(key))) {
            discardSum(key);
            sums.remove(new Position(key));
            toScan.remove(key);
            rescanSegmentAfter(key);
        }
    }

    private void rescanSegmentAfter(Key key) {
        Key end = inCollectionOf(key, sums.higherKey(new Position(key)));
        if (end != null) {
            rescan(end);
        }
    }

    private void rescan(Key end) {
        discardSum(end);
        toScan.add(end);
    }

    private void discardSum(Key end) {
        setSum(end, null);
        if (scan != null && scan.end().equals(end)) {
            scan = null;
        }
    }

    private void setSum(Key end, @Nullable SegmentSum sum) {
        sums.put(new Position(end), sum);
        changed.add(end);
    }

    private @Nullable Key endOfSegmentWith(Key key) {
        return Key.hasCollections(key.bucket()) && boundaryBefore(key) != null
                ? inCollectionOf(key, sums.ceilingKey(new Position(key)))
                : null;
    }

    private @Nullable Key boundaryBefore(Key key) {
        return inCollectionOf(key, sums.lowerKey(new Position(key)));
    }

    private static @Nullable Key inCollectionOf(Key key, @Nullable Position other) {
        return other != null
                        && other.hash() == key.hash()
                        && other.boundary().bucket().equals(key.bucket())
                ? other.boundary()
                : null;
    }

    /**
     * Discards the sum of the segment that holds a corrupt record. The segment is scanned again
     * only after its next change, because a scan now would fail at the same record.
     */
    public void onCorruptRecord(Key key) {
        Key end = endOfSegmentWith(key);
        if (end != null) {
            discardSum(end);
        }
    }

    /** Recomputes the sums of all collections with these hashes. */
    public void invalidate(HashRange hashes) {
        boundaries(hashes, null, null, MAX_BOUNDARIES).forEach(this::rescan);
    }

    public boolean hasBoundaries(HashRange hashes) {
        return !boundaries(hashes, null, null, 1).isEmpty();
    }

    private List<Key> boundaries(
            HashRange hashes, @Nullable Key from, @Nullable Key to, int limit) {
        List<Key> boundaries = new ArrayList<>();
        Position start = from == null ? new Position(hashes.first(), null) : new Position(from);
        for (Position position : sums.tailMap(start).keySet()) {
            if (boundaries.size() == limit
                    || !hashes.contains(position.hash())
                    || (to != null && position.compareTo(new Position(to)) > 0)) {
                break;
            }
            boundaries.add(position.boundary());
        }
        return boundaries;
    }

    /** Returns the segment that starts directly after the key, if there is one with a known sum. */
    public TreeChanges.@Nullable Segment knownSegmentAfter(Key key) {
        if (!isBoundary(key) || !sums.containsKey(new Position(key))) {
            return null;
        }
        Map.Entry<Position, @Nullable SegmentSum> next = sums.higherEntry(new Position(key));
        return next == null || next.getValue() == null
                ? null
                : new TreeChanges.Segment(next.getKey().boundary(), next.getValue());
    }

    /** Returns the scan that needs a page, or null if no sum has to be computed. */
    public @Nullable SegmentScan pendingScan() {
        while (scan == null && !toScan.isEmpty()) {
            Key end = toScan.removeFirst();
            Key start = boundaryBefore(end);
            scan = start == null ? null : new SegmentScan(start, end);
        }
        return scan;
    }

    /**
     * Continues a scan, unless its segment has been invalidated meanwhile.
     *
     * @param records all records after the scan's position and up to {@code upTo}, with null for a
     *     corrupt one
     */
    public void addPage(
            SegmentScan requester, Map<Key, @Nullable TreeContribution> records, Key upTo) {
        if (!requester.equals(scan)) {
            return;
        }
        if (!requester.addPage(records, upTo)) {
            scan = null;
        } else if (upTo.equals(requester.end())) {
            setSum(upTo, requester.sum());
            scan = null;
        }
    }

    public SegmentQuery.Result read(SegmentQuery query) {
        return switch (query) {
            case SegmentQuery.Divide divide -> divide(divide);
            case SegmentQuery.Between(int minReplicaCount, List<Key> boundaries) ->
                    new SegmentQuery.Result(
                            boundaries, digests(boundaries, minReplicaCount), false);
        };
    }

    private SegmentQuery.Result divide(SegmentQuery.Divide query) {
        List<Key> all =
                boundaries(query.hashes(), query.from(), query.to(), MAX_SEGMENTS_PER_QUERY + 1);
        int step = Math.ceilDiv(all.size() - 1, SegmentQuery.MAX_RANGES);
        List<Key> chosen = new ArrayList<>();
        for (int i = 0; i < all.size() - 1; i += step) {
            chosen.add(all.get(i));
        }
        if (!chosen.isEmpty()) {
            chosen.add(all.getLast());
        }
        return new SegmentQuery.Result(chosen, digests(chosen, query.minReplicaCount()), step > 1);
    }

    private List<@Nullable VersionDigest> digests(List<Key> boundaries, int minReplicaCount) {
        List<@Nullable VersionDigest> digests = new ArrayList<>();
        for (int i = 1; i < boundaries.size(); i++) {
            digests.add(
                    digest(
                            new Position(boundaries.get(i - 1)),
                            new Position(boundaries.get(i)),
                            minReplicaCount));
        }
        return digests;
    }

    private @Nullable VersionDigest digest(Position after, Position upTo, int minReplicaCount) {
        if (after.compareTo(upTo) >= 0 || !sums.containsKey(after) || !sums.containsKey(upTo)) {
            return null;
        }
        VersionDigest digest = VersionDigest.NONE;
        int remaining = MAX_SEGMENTS_PER_QUERY / SegmentQuery.MAX_RANGES;
        for (SegmentSum sum : sums.subMap(after, false, upTo, true).values()) {
            if (sum == null || remaining-- == 0) {
                return null;
            }
            digest = digest.plus(sum.digest(minReplicaCount));
        }
        return digest;
    }

    /** Returns the leaves together with the segments that changed since the last checkpoint. */
    public TreeChanges takeChanges(List<TreeChanges.Leaves> leaves) {
        List<TreeChanges.Segment> segments = new ArrayList<>();
        List<Key> removed = new ArrayList<>();
        for (Key end : changed) {
            if (sums.containsKey(new Position(end))) {
                segments.add(new TreeChanges.Segment(end, sums.get(new Position(end))));
            } else {
                removed.add(end);
            }
        }
        changed.clear();
        return new TreeChanges(leaves, segments, removed, hasAllBoundaries);
    }

    /** Returns all segments, for a full checkpoint. */
    public TreeChanges takeAll() {
        List<TreeChanges.Segment> segments = new ArrayList<>(sums.size());
        sums.forEach((end, sum) -> segments.add(new TreeChanges.Segment(end.boundary(), sum)));
        changed.clear();
        return new TreeChanges(List.of(), segments, List.of(), hasAllBoundaries);
    }

    public void restore(TreeChanges changes) {
        for (Key end : changes.removedBoundaries()) {
            sums.remove(new Position(end));
            toScan.remove(end);
        }
        for (TreeChanges.Segment segment : changes.segments()) {
            sums.put(new Position(segment.end()), segment.sum());
            if (segment.sum() == null) {
                toScan.add(segment.end());
            } else {
                toScan.remove(segment.end());
            }
        }
        hasAllBoundaries = changes.hasAllBoundaries();
    }
}
