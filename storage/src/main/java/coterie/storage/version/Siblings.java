package coterie.storage.version;

import coterie.storage.memory.HeapCost;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of a key on one replica: the concurrent values that have not been superseded, and a
 * causal context that covers every dot that the replica has ever stored.
 *
 * <p>It is immutable. {@link #merge} is commutative, associative and idempotent, so replicas
 * converge regardless of the order and repetition of their exchanges (Preguiça et al., "Dotted
 * Version Vectors", 2010; Shapiro et al., "Conflict-free Replicated Data Types", 2011, §3). A merge
 * never resolves a conflict: a sibling is removed only by a client's write whose context covers it.
 * What a read returns for a conflict is a separate matter; see {@link #lastWritten}.
 */
public final class Siblings {

    /** The state of a key that was never written. */
    public static final Siblings NONE =
            new Siblings(CausalContext.EMPTY, List.of(), FinishedWrites.NONE);

    /**
     * The state of a key whose record was destroyed by corruption. In a merge, it beats {@link
     * #NONE}, and loses to everything else. A cluster version before 0.8 would take it for a
     * delete.
     */
    public static final Siblings LOST = withReservedDot(2);

    /**
     * The state of a key whose loss was accepted. It reads, spreads and is purged like a delete.
     */
    public static final Siblings GIVEN_UP = withReservedDot(3);

    private static final long SIBLING_HEAP_BYTES = 160;
    private static final long PACKED_ENTRY_HEAP_BYTES = 56;

    private final CausalContext context;
    private final List<Sibling> values;
    private final FinishedWrites finished;
    private final long sizeBytes;

    Siblings(CausalContext context, List<Sibling> values, FinishedWrites finished) {
        this.context = context;
        this.values = PackedEntries.packIfLargeMap(values);
        this.finished = finished;
        this.sizeBytes = sizeOf(this.values);
    }

    /**
     * Creates a state without values, whose context holds one dot of a reserved actor. The actor's
     * incarnation is "LOST" in ASCII. Its first counter is 2, so that the dot cannot be mistaken
     * for the cancellation of an {@link Attempt}, whose first counter is 1.
     */
    private static Siblings withReservedDot(long counter) {
        Dot dot = new Dot(new Actor(0x4c4f5354, 2), counter);
        return new Siblings(CausalContext.EMPTY.withAllUpTo(dot), List.of(), FinishedWrites.NONE);
    }

    public boolean isLost() {
        return values.isEmpty() && context.equals(LOST.context);
    }

    /** Whether this is {@link #NONE} or {@link #LOST}. */
    public boolean hasNoWrite() {
        return context.isEmpty() || isLost();
    }

    private static long sizeOf(List<Sibling> values) {
        if (values instanceof PackedEntries packed) {
            EntryCounts counts = packed.counts();
            return counts.bytes() + counts.removalBytes() + counts.receiptBytes();
        }
        long sum = 0;
        for (int i = 0; i < values.size(); i++) {
            sum += values.get(i).value().sizeBytes();
        }
        return sum;
    }

    /**
     * Creates siblings from stored or received parts.
     *
     * @param values the siblings, in any order
     * @throws IllegalArgumentException if a dot occurs twice, or is not covered by the context
     */
    public static Siblings of(CausalContext context, List<Sibling> values) {
        List<Sibling> sorted = isSorted(values) ? List.copyOf(values) : sort(values);
        for (int i = 0; i < sorted.size(); i++) {
            Dot dot = sorted.get(i).dot();
            if (!context.covers(dot)) {
                throw new IllegalArgumentException("the context does not cover the sibling " + dot);
            }
            if (i > 0 && sorted.get(i - 1).dot().equals(dot)) {
                throw new IllegalArgumentException("the sibling " + dot + " occurs twice");
            }
        }
        return context.isEmpty() ? NONE : new Siblings(context, sorted, FinishedWrites.NONE);
    }

    /** Like {@link #of}, for a later version of these siblings. */
    public Siblings with(CausalContext newContext, List<Sibling> newValues) {
        return of(newContext, newValues).withFinished(finished);
    }

    /** Adds finished writes, and drops the copies of their values. */
    public Siblings withFinished(FinishedWrites added) {
        return added.isEmpty()
                ? this
                : new Siblings(context, withoutFinished(values, added), finished.merge(added));
    }

    private static List<Sibling> withoutFinished(List<Sibling> values, FinishedWrites finished) {
        for (int i = 0;
                !finished.isEmpty() && !(values instanceof PackedEntries) && i < values.size();
                i++) {
            if (isCopyOfFinished(values.get(i), finished)) {
                return values.stream().filter(value -> !isCopyOfFinished(value, finished)).toList();
            }
        }
        return values;
    }

    private static boolean isCopyOfFinished(Sibling sibling, FinishedWrites finished) {
        return sibling.tag() != null && finished.contains(sibling.tag());
    }

    /** Removes siblings, and keeps the context. */
    public Siblings without(Predicate<Sibling> isRemoved) {
        return new Siblings(context, values.stream().filter(isRemoved.negate()).toList(), finished);
    }

    private static boolean isSorted(List<Sibling> values) {
        for (int i = 1; i < values.size(); i++) {
            if (values.get(i - 1).dot().compareTo(values.get(i).dot()) > 0) {
                return false;
            }
        }
        return true;
    }

    private static List<Sibling> sort(List<Sibling> values) {
        return values.stream().sorted(Comparator.comparing(Sibling::dot)).toList();
    }

    /**
     * Applies a client's write at the coordinating replica.
     *
     * <p>The new sibling replaces the siblings that the client's context covers. The resulting
     * context also covers the client's context and the new dot.
     *
     * @param newSibling must have an unused dot, and this replica must have merged every earlier
     *     dot of its actor
     * @throws IllegalStateException if the dot was used before, because replicas that have seen it
     *     would discard the write
     */
    public Siblings write(CausalContext clientContext, Sibling newSibling) {
        Dot dot = newSibling.dot();
        if (context.covers(dot) || clientContext.covers(dot)) {
            throw new IllegalStateException("the dot " + dot + " was already issued");
        }
        List<Sibling> newValues = List.of(newSibling);
        if (!isSupersededBy(clientContext)) {
            List<Sibling> kept = new ArrayList<>(values);
            kept.removeIf(sibling -> sibling.isCoveredBy(clientContext));
            kept.add(newSibling);
            newValues = sort(kept);
        }
        return new Siblings(
                context.join(clientContext).withAllUpTo(dot),
                KeptExpiry.inheritTouches(newValues, values),
                finished);
    }

    private boolean isSupersededBy(CausalContext other) {
        for (int i = 0; i < values.size(); i++) {
            if (!values.get(i).isCoveredBy(other)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Merges the states of two replicas. A sibling that both have is kept. A sibling that only one
     * has is kept unless the other's context covers it, which means that it was superseded there.
     * The same goes for another copy of a resent write: see {@link FinishedWrites} and {@link
     * EntryCopies}.
     *
     * @throws DivergedException if the contexts are equal but the siblings differ (apart from
     *     counter totals and expiring values), or if one dot has two values; neither can happen in
     *     a correct history
     */
    public Siblings merge(Siblings other) {
        if (isLost() || other.isLost()) {
            return context.isEmpty() || !other.hasNoWrite() ? other : this;
        }
        FinishedWrites allFinished = finished.merge(other.finished);
        List<Sibling> onlyHere = values;
        List<Sibling> onlyThere = other.values;
        List<Sibling> merged;
        if (values instanceof PackedEntries packed
                && other.values instanceof PackedEntries otherPacked) {
            // Common siblings are always kept, so only the others need merging.
            PackedEntries.Difference difference = packed.compareWith(otherPacked);
            onlyHere = difference.onlyHere();
            onlyThere = difference.onlyThere();
            merged =
                    PackedEntries.edit(
                            values,
                            dotsOf(onlyHere),
                            new Siblings(context, onlyHere, finished)
                                    .mergeEach(
                                            new Siblings(
                                                    other.context, onlyThere, other.finished)));
        } else {
            merged = isReplacedBy(other) ? other.values : mergeEach(other);
            merged =
                    KeptExpiry.inheritTouches(
                            KeptExpiry.inheritTouches(merged, values), other.values);
        }
        if (hasCopiedEntries(onlyHere) || hasCopiedEntries(onlyThere)) {
            merged = withoutAll(merged, EntryCopies.removedIn(other, this, onlyHere));
            merged = withoutAll(merged, EntryCopies.removedIn(this, other, onlyThere));
        }
        CausalContext joined = context.join(other.context);
        merged = withoutFinished(merged, allFinished);
        if (consistsOf(joined, merged, allFinished)) {
            return this;
        }
        return other.consistsOf(joined, merged, allFinished)
                ? other
                : new Siblings(joined, merged, allFinished);
    }

    @SuppressWarnings("ReferenceEquality") // it only saves an object in the usual cases
    private boolean consistsOf(
            CausalContext sameContext, List<Sibling> sameValues, FinishedWrites sameFinished) {
        return context == sameContext && values == sameValues && finished.equals(sameFinished);
    }

    private static boolean hasCopiedEntries(List<Sibling> siblings) {
        for (int i = 0; i < siblings.size(); i++) {
            if (EntryCopies.mayHaveCopies(siblings.get(i))) {
                return true;
            }
        }
        return false;
    }

    static List<Sibling> withoutAll(List<Sibling> siblings, List<Sibling> removed) {
        return removed.isEmpty()
                ? siblings
                : PackedEntries.edit(siblings, dotsOf(removed), List.of());
    }

    /**
     * Merges a {@linkplain Attempt#cancellationFor cancellation}. The result may be stored only
     * with the resent value.
     */
    public Siblings withCancellation(CausalContext cancellation) {
        return context.covers(cancellation)
                ? this
                : merge(new Siblings(cancellation, List.of(), finished));
    }

    /** The usual case at a replica: a single new value has superseded everything here. */
    private boolean isReplacedBy(Siblings other) {
        return other.values.size() == 1
                && !context.covers(other.values.getFirst().dot())
                && other.context.covers(context);
    }

    public static List<Dot> dotsOf(List<Sibling> siblings) {
        return siblings.stream().map(Sibling::dot).toList();
    }

    private List<Sibling> mergeEach(Siblings other) {
        if (context.equals(other.context)) {
            if (values.equals(other.values)) {
                return values;
            }
            if (!stableValues(other).equals(other.stableValues(this))) {
                throw new DivergedException(this, other);
            }
        }
        List<Sibling> merged = new ArrayList<>(values.size() + other.values.size());
        int index = 0;
        int otherIndex = 0;
        while (index < values.size() || otherIndex < other.values.size()) {
            int order = compareNext(index, other.values, otherIndex);
            if (order == 0) {
                merged.add(mergeSameDot(values.get(index), other.values.get(otherIndex), other));
            } else if (order < 0) {
                addUnlessCovered(merged, values.get(index), other.context);
            } else {
                addUnlessCovered(merged, other.values.get(otherIndex), context);
            }
            index += order <= 0 ? 1 : 0;
            otherIndex += order >= 0 ? 1 : 0;
        }
        return List.copyOf(merged);
    }

    /**
     * Excludes expiring values, counter totals, removals and receipts, because expiry and counter
     * folding change them without changing the context. Also excludes touched values, because a
     * touch's dot may have been pruned, and what only one replica may know to be a late copy.
     */
    private List<Sibling> stableValues(Siblings other) {
        List<Dot> touched =
                dotsOf(
                        Stream.concat(values.stream(), other.values.stream())
                                .filter(Sibling::isTouched)
                                .toList());
        FinishedWrites known = finished.merge(other.finished);
        return values.stream()
                .filter(sibling -> !touched.contains(sibling.dot()))
                .filter(sibling ->
                        !sibling.value().isExpiredAt(Value.MAX_EXPIRY_MILLIS)
                                && !sibling.value().isCounterTotal()
                                && !sibling.value().outlivesMap()
                                && !sibling.value().isExpiryMarker())
                .filter(sibling ->
                        !EntryCopies.mayHaveCopies(sibling)
                                && !isCopyOfFinished(sibling, known)
                                && (sibling.tag() == null || !known.hasDroppedAfter(0)))
                .toList();
    }

    /**
     * The tombstone of an expired value wins over that value, and a touched value or a folded total
     * wins over its earlier revisions.
     */
    private Sibling mergeSameDot(Sibling sibling, Sibling otherSibling, Siblings other) {
        if (Objects.equals(sibling, otherSibling)) { // usually the same object
            return sibling;
        }
        int touchOrder = Sibling.TOUCH_ORDER.compare(sibling, otherSibling);
        if (touchOrder != 0 && (sibling.isTouched() || otherSibling.isTouched())) {
            return touchOrder > 0 ? sibling : otherSibling;
        }
        if (sibling.value().revision() != otherSibling.value().revision()) {
            return sibling.value().revision() > otherSibling.value().revision()
                    ? sibling
                    : otherSibling;
        }
        if (sibling.value().hasExpiry()
                && (sibling.equals(otherSibling.toExpiredTombstone())
                        || otherSibling.equals(sibling.toExpiredTombstone()))) {
            return sibling.toExpiredTombstone();
        }
        throw new DivergedException(this, other);
    }

    /** Compares the next dots of two sorted lists. An exhausted list sorts last. */
    private int compareNext(int index, List<Sibling> others, int otherIndex) {
        if (index == values.size()) {
            return 1;
        }
        return otherIndex == others.size()
                ? -1
                : values.get(index).dot().compareTo(others.get(otherIndex).dot());
    }

    private static void addUnlessCovered(
            List<Sibling> merged, Sibling sibling, CausalContext otherContext) {
        if (!sibling.isCoveredBy(otherContext)) {
            merged.add(sibling);
        }
    }

    /**
     * The sibling with the latest write time, which may be a tombstone, or null if there are no
     * siblings.
     *
     * <p>The greater dot breaks a tie. Dots are unique, so all replicas with the same siblings pick
     * the same winner, regardless of merge order.
     */
    public @Nullable Sibling lastWritten() {
        Sibling last = null;
        for (int i = 0; i < values.size(); i++) {
            Sibling sibling = values.get(i);
            // The values are sorted by dot, so >= lets the greater dot win a tie.
            if (!sibling.value().outlivesMap()
                    && (last == null || sibling.writtenAtMillis() >= last.writtenAtMillis())) {
                last = sibling;
            }
        }
        return last;
    }

    /**
     * The result of a last-write-wins read: only {@link #lastWritten}, but with the full context,
     * so that the client's next write replaces the other siblings too.
     *
     * <p>The result must never be stored or merged, because it would wrongly mark the other
     * siblings as superseded.
     */
    public Siblings onlyLastWritten() {
        Sibling last = values.size() < 2 || hasMapEntries() ? null : lastWritten();
        return last == null ? this : new Siblings(context, List.of(last), finished);
    }

    /** Whether the key is a map, or has become one concurrently with a plain write. */
    public boolean hasMapEntries() {
        if (values instanceof PackedEntries packed) {
            return packed.counts().entries() > 0;
        }
        for (int i = 0; i < values.size(); i++) {
            if (values.get(i).value().isFieldEntry()) {
                return true;
            }
        }
        return false;
    }

    /** Whether there are totals of counters, removals of them, or receipts. */
    public boolean hasCounters() {
        if (values instanceof PackedEntries packed) {
            EntryCounts counts = packed.counts();
            return counts.totals() + counts.removals() + counts.receipts() > 0;
        }
        for (int i = 0; i < values.size(); i++) {
            if (values.get(i).value().isCounterTotal() || values.get(i).value().outlivesMap()) {
                return true;
            }
        }
        return false;
    }

    /** Whether the siblings are {@link PackedEntries}, which expire only by their markers. */
    public boolean isLargeMap() {
        return values instanceof PackedEntries;
    }

    /** Removes the siblings that have expired by this time, and keeps the context. */
    public Siblings withoutExpired(long nowMillis) {
        if (isLargeMap()) {
            return this;
        }
        for (int i = 0; i < values.size(); i++) {
            if (values.get(i).value().isExpiredAt(nowMillis)) {
                return without(sibling -> sibling.value().isExpiredAt(nowMillis));
            }
        }
        return this;
    }

    /**
     * Hides the map entries that have expired by this time, and the markers, removals and receipts
     * of an empty map. The result must never be stored or merged; see {@link MapExpiry}.
     */
    public Siblings withoutExpiredEntries(long nowMillis) {
        if (!MapExpiry.hasMarkers(values) && !hasCounters()) {
            return this;
        }
        Siblings live = withoutEndedGenerations(MapExpiry.of(values).at(nowMillis));
        return live.hasMapEntries() ? live : live.without(sibling -> sibling.value().isMapEntry());
    }

    /**
     * Removes the entries and markers of the ended generations, and keeps the context. The caller
     * may store the result only with a new dot, because replicas would otherwise have equal
     * contexts but different entries.
     */
    public Siblings withoutEndedGenerations(MapExpiry expiry) {
        return expiry.hasEndedGeneration()
                ? new Siblings(
                        context,
                        values.stream()
                                .filter(sibling -> !expiry.hasExpired(sibling))
                                .map(expiry::applyIfEnded)
                                .toList(),
                        finished)
                : this;
    }

    /**
     * Returns a copy in which tombstones replace the values that have expired by this time. A map's
     * expired markers are sealed instead.
     */
    public Siblings withExpiredAsTombstones(long nowMillis) {
        MapExpiry mapExpiry = MapExpiry.of(values);
        return new Siblings(
                context,
                values.stream()
                        .map(sibling ->
                                sibling.value().isExpiredAt(nowMillis)
                                        ? sibling.toExpiredTombstone()
                                        : mapExpiry.sealIfPassed(sibling, nowMillis))
                        .toList(),
                finished);
    }

    /**
     * The earliest expiry time of a value that no tombstone has replaced yet, or of an unsealed
     * marker, or {@link Value#NEVER}.
     */
    public long nextExpiryMillis() {
        long earliestMillis = MapExpiry.of(values).nextSealMillis();
        if (isLargeMap()) {
            return earliestMillis;
        }
        for (int i = 0; i < values.size(); i++) {
            if (values.get(i).value() instanceof Content content) {
                earliestMillis = Math.min(earliestMillis, content.expiresAtMillis());
            }
        }
        return earliestMillis;
    }

    /**
     * The siblings that a client reads at this time. With last-write-wins, the winner is chosen
     * before expired values are removed. Otherwise an older value would reappear when the winner
     * expires.
     */
    public Siblings visibleAt(long nowMillis, boolean lastWriteWins) {
        Siblings live = withoutExpiredEntries(nowMillis);
        return ExpiringCopies.withoutHidden(
                (lastWriteWins ? live.onlyLastWritten() : live).withoutExpired(nowMillis));
    }

    /**
     * Returns the content that all siblings have, with this expiry. Returns null for a map, or if
     * there is none.
     */
    public @Nullable Content onlyContent(long expiresAtMillis) {
        return !values.isEmpty()
                        && values.getFirst().value() instanceof Content first
                        && !first.isMapEntry()
                        && values.stream()
                                .allMatch(sibling -> ExpiringCopies.hasContent(sibling, first))
                ? first.expiringAt(expiresAtMillis)
                : null;
    }

    /**
     * Gives a new expiry to each value that a client reads at this time, and to its hidden copies.
     * Returns null if there is none, for a map, or if one {@linkplain Sibling#canBeTouched cannot
     * be touched}.
     */
    public @Nullable Siblings touched(long expiresAtMillis, long nowMillis, boolean lastWriteWins) {
        Siblings visible = visibleAt(nowMillis, lastWriteWins);
        if (visible.isAbsent() || visible.hasMapEntries()) {
            return null;
        }
        List<Sibling> touched = new ArrayList<>();
        for (Sibling sibling : values) {
            boolean isTouched =
                    !sibling.value().isExpiredAt(nowMillis)
                            && visible.values.stream()
                                    .anyMatch(shown ->
                                            ExpiringCopies.hasContent(sibling, shown.value()));
            if (isTouched && !sibling.canBeTouched()) {
                return null;
            }
            touched.add(isTouched ? sibling.touched(expiresAtMillis) : sibling);
        }
        return new Siblings(context, List.copyOf(touched), finished);
    }

    /**
     * The context entries whose actors issued none of the current values. They only prevent
     * superseded values from reappearing.
     */
    public CausalContext prunableEntries() {
        Set<Actor> activeActors = new TreeSet<>();
        if (values instanceof PackedEntries packed) {
            packed.forEachActor(activeActors::add);
        } else {
            values.forEach(sibling -> activeActors.add(sibling.dot().actor()));
        }
        return CausalContext.of(
                context.vector().stream()
                        .filter(dot -> !activeActors.contains(dot.actor()))
                        .toList(),
                context.singleDots().stream()
                        .filter(dot -> !activeActors.contains(dot.actor()))
                        .toList());
    }

    /**
     * Removes entries from the context, and keeps the values. The caller must ensure that no node
     * still has a value that those entries superseded.
     *
     * @param entries the candidates, of which only exact matches with {@link #prunableEntries} are
     *     removed
     */
    public Siblings withPrunedContext(CausalContext entries) {
        CausalContext pruned = prunableEntries().commonEntries(entries);
        return pruned.isEmpty() ? this : new Siblings(context.without(pruned), values, finished);
    }

    /**
     * Covers every dot that this replica has stored for the key, except for entries that all
     * replicas have pruned.
     */
    public CausalContext context() {
        return context;
    }

    /** The concurrent values, including tombstones, sorted by dot. */
    public List<Sibling> values() {
        return values;
    }

    public FinishedWrites finished() {
        return finished;
    }

    /**
     * Whether the key has no siblings, or only tombstones and a map that is empty or sealed as
     * expired.
     */
    public boolean isAbsent() {
        for (int i = 0; i < values.size(); i++) {
            if (!values.get(i).isTombstone()) {
                return values.get(i).value().isMapEntry()
                        && MapExpiry.of(values).leavesNothingOf(values);
            }
        }
        return true;
    }

    /** The sum of the siblings' sizes in bytes. */
    public long sizeBytes() {
        return sizeBytes;
    }

    /**
     * The approximate heap usage. For a map's many small entries, it far exceeds {@link
     * #sizeBytes()}.
     */
    public long heapBytes() {
        long bytesEach = isLargeMap() ? PACKED_ENTRY_HEAP_BYTES : SIBLING_HEAP_BYTES;
        long valueBytes =
                sizeBytes <= HeapCost.MAX_EXACT_BYTES || isLargeMap()
                        ? sizeBytes
                        : values.stream().mapToLong(sibling -> sibling.value().heapBytes()).sum();
        return valueBytes + bytesEach * Math.max(0, values.size() - 1);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Siblings that
                && context.equals(that.context)
                && values.equals(that.values)
                && finished.equals(that.finished);
    }

    @Override
    public int hashCode() {
        return 31 * context.hashCode() + values.hashCode();
    }

    @Override
    public String toString() {
        return values + " " + context + (finished.isEmpty() ? "" : " " + finished);
    }
}
