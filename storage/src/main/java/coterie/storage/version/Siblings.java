package coterie.storage.version;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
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

    /** Of a key that nobody has ever written. */
    public static final Siblings NONE = new Siblings(CausalContext.EMPTY, List.of());

    private static final long SIBLING_HEAP_BYTES = 160;

    private static final Comparator<Sibling> BY_EXPIRY =
            Comparator.comparingLong((Sibling sibling) -> sibling.value().expiresAtMillis())
                    .thenComparing(Sibling::dot);

    private final CausalContext context;
    private final List<Sibling> values;
    private final long sizeBytes;

    Siblings(CausalContext context, List<Sibling> values) {
        this.context = context;
        this.values = values;
        long sum = 0;
        for (int i = 0; i < values.size(); i++) {
            sum += values.get(i).value().sizeBytes();
        }
        this.sizeBytes = sum;
    }

    /**
     * Siblings as they were stored or received.
     *
     * @param values in any order
     * @throws IllegalArgumentException if a dot stands twice, or is not covered by the context
     */
    public static Siblings of(CausalContext context, List<Sibling> values) {
        List<Sibling> sorted = isSorted(values) ? List.copyOf(values) : sort(values);
        for (int i = 0; i < sorted.size(); i++) {
            Dot dot = sorted.get(i).dot();
            if (!context.covers(dot)) {
                throw new IllegalArgumentException("the context does not cover the sibling " + dot);
            }
            if (i > 0 && sorted.get(i - 1).dot().equals(dot)) {
                throw new IllegalArgumentException("the sibling " + dot + " stands twice");
            }
        }
        return context.isEmpty() ? NONE : new Siblings(context, sorted);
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
     * A client's write at the replica that coordinates it.
     *
     * <p>The siblings that the client's context covers go, the new one comes, and this replica's
     * context takes in both.
     *
     * @param clientContext the client's context
     * @param newSibling the new sibling; its dot is fresh, and this replica has merged every
     *     earlier dot of its actor
     * @throws IllegalStateException if the dot is not fresh: it would be lost to everyone who has
     *     seen it already
     */
    public Siblings write(CausalContext clientContext, Sibling newSibling) {
        Dot dot = newSibling.dot();
        if (context.covers(dot) || clientContext.covers(dot)) {
            throw new IllegalStateException("the dot " + dot + " is issued a second time");
        }
        List<Sibling> newValues = new ArrayList<>(values.size() + 1);
        int insertIndex = 0;
        for (Sibling sibling : values) {
            if (!clientContext.covers(sibling.dot())) {
                newValues.add(sibling);
                insertIndex += sibling.dot().compareTo(dot) < 0 ? 1 : 0;
            }
        }
        newValues.add(insertIndex, newSibling);
        return new Siblings(context.join(clientContext).withAllUpTo(dot), List.copyOf(newValues));
    }

    /**
     * What both sides know: a sibling that both hold stays, one that a single side holds stays
     * unless the other side's context covers its dot, for then it was superseded there.
     *
     * @throws DivergedException if both contexts are equal and the siblings other than totals and
     *     expiring values are not, or if one dot stands for two values; no correct history brings
     *     that about
     */
    public Siblings merge(Siblings other) {
        if (context.equals(other.context)) {
            if (values.equals(other.values)) {
                return this;
            }
            if (!stableValues().equals(other.stableValues())) {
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
        return new Siblings(context.join(other.context), List.copyOf(merged));
    }

    /** Replicas free expired siblings and fold totals without changing the context. */
    private List<Sibling> stableValues() {
        return values.stream()
                .filter(sibling ->
                        !sibling.value().isExpiredAt(Value.MAX_EXPIRY_MILLIS)
                                && !sibling.value().isCounterTotal())
                .toList();
    }

    /** The tombstone of an expired value wins over that value, and a fold over its parts. */
    private Sibling mergeSameDot(Sibling sibling, Sibling otherSibling, Siblings other) {
        if (Objects.equals(sibling, otherSibling)) { // usually the same object
            return sibling;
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

    /** Which of two sorted lists has the smaller dot next; one that has ended has none. */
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
        if (!otherContext.covers(sibling.dot())) {
            merged.add(sibling);
        }
    }

    /**
     * The sibling with the greatest write time, and of equal ones the one with the greatest dot; a
     * tombstone may be it. Null where there is none.
     *
     * <p>Dots are unique, so the order is total: whoever holds the same siblings picks the same
     * one, whatever the order in which they came together.
     */
    public @Nullable Sibling lastWritten() {
        Sibling last = null;
        for (int i = 0; i < values.size(); i++) {
            Sibling sibling = values.get(i);
            // Sorted by dot, so that of equal times the later place has the greater dot.
            if (last == null || sibling.writtenAtMillis() >= last.writtenAtMillis()) {
                last = sibling;
            }
        }
        return last;
    }

    /**
     * What a reader is shown where the last write wins: {@link #lastWritten} alone, under the whole
     * context, since whoever writes after it shall replace the others as well.
     *
     * <p>Only to be shown. Stored or merged it would claim that the others were superseded, which
     * nobody has decided.
     */
    public Siblings onlyLastWritten() {
        Sibling last = values.size() < 2 || hasMapEntries() ? null : lastWritten();
        return last == null ? this : new Siblings(context, List.of(last));
    }

    /** Whether the key is a map, or has become one concurrently with a plain write. */
    public boolean hasMapEntries() {
        for (int i = 0; i < values.size(); i++) {
            if (values.get(i).value().isMapEntry()) {
                return true;
            }
        }
        return false;
    }

    /** The same context without the siblings that have expired by this time. */
    public Siblings withoutExpired(long nowMillis) {
        for (int i = 0; i < values.size(); i++) {
            if (values.get(i).value().isExpiredAt(nowMillis)) {
                return new Siblings(
                        context,
                        values.stream()
                                .filter(sibling -> !sibling.value().isExpiredAt(nowMillis))
                                .toList());
            }
        }
        return this;
    }

    /** The same, with tombstones in place of the values that have expired by this time. */
    public Siblings withExpiredAsTombstones(long nowMillis) {
        return new Siblings(
                context,
                values.stream()
                        .map(sibling ->
                                sibling.value().isExpiredAt(nowMillis)
                                        ? sibling.toExpiredTombstone()
                                        : sibling)
                        .toList());
    }

    /** The earliest expiry time of a value that has not been freed, or {@link Value#NEVER}. */
    public long nextExpiryMillis() {
        long earliestMillis = Value.NEVER;
        for (int i = 0; i < values.size(); i++) {
            if (values.get(i).value() instanceof Content content) {
                earliestMillis = Math.min(earliestMillis, content.expiresAtMillis());
            }
        }
        return earliestMillis;
    }

    /**
     * What a client reads at this time. The last write is chosen first, or a value that had lost to
     * it would reappear when it expires.
     */
    public Siblings visibleAt(long nowMillis, boolean lastWriteWins) {
        return (lastWriteWins ? onlyLastWritten() : this)
                .withoutExpired(nowMillis)
                .withoutExpiringDuplicates();
    }

    /** Concurrent touches leave equal values, of which a reader sees the last to expire. */
    private Siblings withoutExpiringDuplicates() {
        return values.size() < 2 || nextExpiryMillis() == Value.NEVER
                ? this
                : new Siblings(
                        context,
                        values.stream()
                                .filter(sibling -> !hasLongerLivedDuplicate(sibling))
                                .toList());
    }

    private boolean hasLongerLivedDuplicate(Sibling sibling) {
        return sibling.value() instanceof Content content
                && content.hasExpiry()
                && values.stream()
                        .anyMatch(other ->
                                BY_EXPIRY.compare(other, sibling) > 0
                                        && content.expiringAt(other.value().expiresAtMillis())
                                                .equals(other.value()));
    }

    /**
     * The part of the context whose actors have issued none of the values: it only keeps what was
     * superseded from coming back.
     */
    public CausalContext prunableEntries() {
        Set<Actor> activeActors = new TreeSet<>();
        values.forEach(sibling -> activeActors.add(sibling.dot().actor()));
        return CausalContext.of(
                context.vector().stream()
                        .filter(dot -> !activeActors.contains(dot.actor()))
                        .toList(),
                context.singleDots().stream()
                        .filter(dot -> !activeActors.contains(dot.actor()))
                        .toList());
    }

    /**
     * The same values under a shorter context. Whether anybody may still have what the entries
     * superseded is the asker's to know.
     *
     * @param entries those of them go that are idle, and just as they are here
     */
    public Siblings withPrunedContext(CausalContext entries) {
        CausalContext pruned = prunableEntries().commonEntries(entries);
        return pruned.isEmpty() ? this : new Siblings(context.without(pruned), values);
    }

    /** Every dot this replica has ever held of the key, but for what all have forgotten. */
    public CausalContext context() {
        return context;
    }

    /** The concurrent values, tombstones among them, sorted by dot. */
    public List<Sibling> values() {
        return values;
    }

    /** Whether a reader finds nothing: no sibling at all, or tombstones alone. */
    public boolean isAbsent() {
        for (Sibling sibling : values) {
            if (!sibling.isTombstone()) {
                return false;
            }
        }
        return true;
    }

    /** The sum of the siblings' sizes in bytes. */
    public long sizeBytes() {
        return sizeBytes;
    }

    /**
     * About what the siblings take in memory. That is far more than their values if they are a
     * map's entries.
     */
    public long heapBytes() {
        return sizeBytes() + SIBLING_HEAP_BYTES * Math.max(0, values.size() - 1);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Siblings that
                && context.equals(that.context)
                && values.equals(that.values);
    }

    @Override
    public int hashCode() {
        return 31 * context.hashCode() + values.hashCode();
    }

    @Override
    public String toString() {
        return values + " " + context;
    }
}
