package coterie.storage.version;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Siblings without the values that the receiver is expected to have. A dot is never issued twice,
 * so it identifies a value, except for a counter's total, which is never omitted, and for the
 * expiry of a touched value.
 *
 * @param partialSiblings all siblings and their context, with an empty placeholder for each omitted
 *     value. It must never be stored or merged
 * @param omitted the positions of the placeholders
 */
public record SiblingsDelta(Siblings partialSiblings, BitSet omitted) implements PartialSiblings {

    /**
     * A delta must omit at least this many bytes. A receiver that lacks an omitted value needs the
     * whole record after all, and a smaller saving is not worth that risk.
     */
    public static final int MIN_OMITTED_BYTES = 256;

    /** Stands for an omitted value. */
    public static final Content PLACEHOLDER = new Content("", new byte[0]);

    public SiblingsDelta {
        if (omitted.length() > partialSiblings.values().size()) {
            throw new IllegalArgumentException(
                    "omitted sibling "
                            + omitted.length()
                            + " exceeds the sibling count "
                            + partialSiblings.values().size());
        }
    }

    /** Omits the known values that are untouched, or returns null if they are too small. */
    public static @Nullable SiblingsDelta of(Siblings siblings, Predicate<Sibling> isKnown) {
        return siblings.values().size() < 2
                ? null
                : withTouches(siblings, sibling -> !sibling.isTouched() && isKnown.test(sibling));
    }

    /** Also omits touched values, whose placeholders keep the touch. */
    public static @Nullable SiblingsDelta withTouches(
            Siblings siblings, Predicate<Sibling> isKnown) {
        List<Sibling> partialSiblings = new ArrayList<>(siblings.values());
        BitSet omitted = new BitSet();
        long omittedBytes = 0;
        for (int i = 0; i < partialSiblings.size(); i++) {
            Sibling sibling = partialSiblings.get(i);
            if (!sibling.isTombstone()
                    && !sibling.value().isCounterTotal()
                    && !sibling.value().isExpiryMarker()
                    && !sibling.value().outlivesMap()
                    && isKnown.test(sibling)) {
                omittedBytes += sibling.value().sizeBytes();
                omitted.set(i);
                partialSiblings.set(
                        i,
                        withTouchOf(
                                sibling,
                                new Sibling(
                                        sibling.dot(), sibling.writtenAtMillis(), PLACEHOLDER)));
            }
        }
        return omittedBytes < MIN_OMITTED_BYTES
                ? null
                : new SiblingsDelta(
                        new Siblings(
                                siblings.context(),
                                List.copyOf(partialSiblings),
                                siblings.finished()),
                        omitted);
    }

    /**
     * Takes the omitted values from the receiver's siblings, or returns null if it lacks one. A
     * value that the receiver has already superseded is left out, as merging would drop it. If it
     * is touched, a tombstone takes its place, because its successor may have kept its expiry.
     */
    @Override
    public @Nullable Siblings fillInOmittedValues(Siblings local) {
        List<Sibling> values = new ArrayList<>(partialSiblings.values().size());
        List<Sibling> localValues = local.values();
        int localIndex = 0;
        for (int i = 0; i < partialSiblings.values().size(); i++) {
            Sibling sibling = partialSiblings.values().get(i);
            while (localIndex < localValues.size()
                    && localValues.get(localIndex).dot().compareTo(sibling.dot()) < 0) {
                localIndex++;
            }
            if (!omitted.get(i)) {
                values.add(sibling);
            } else if (localIndex < localValues.size()
                    && localValues.get(localIndex).dot().equals(sibling.dot())) {
                if (localValues.get(localIndex).writtenAtMillis() != sibling.writtenAtMillis()) {
                    return null; // merging the whole record reports that the replicas have diverged
                }
                if (sibling.isTouched() && localValues.get(localIndex).isTombstone()) {
                    return null;
                }
                values.add(withTouchOf(sibling, localValues.get(localIndex)));
            } else if (!local.context().covers(sibling.dot())) {
                return null;
            } else if (sibling.isTouched()) {
                values.add(sibling.toExpiredTombstone());
            }
        }
        return new Siblings(
                partialSiblings.context(), List.copyOf(values), partialSiblings.finished());
    }

    private static Sibling withTouchOf(Sibling source, Sibling target) {
        return source.isTouched()
                ? new Sibling(
                        target.dot(),
                        target.writtenAtMillis(),
                        ((Content) target.value()).expiringAt(source.value().expiresAtMillis()),
                        source.touchRevision(),
                        target.tag(),
                        source.lineage())
                : target;
    }

    @Override
    public long heapBytes() {
        return partialSiblings.heapBytes();
    }
}
