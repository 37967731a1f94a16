package coterie.storage;

import coterie.ring.Key;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.Siblings;
import java.util.Comparator;

/**
 * Identifies a state of a key: the digest of a record, or three numbers that the user of a cell
 * chooses. Replicas with equal stamps have equal states.
 */
public record Stamp(long high, long middle, long low) implements Comparable<Stamp> {
    /** The stamp of a key without a state. */
    public static final Stamp NONE = new Stamp(0, 0, 0);

    private static final Comparator<Stamp> ORDER =
            Comparator.comparingLong(Stamp::high)
                    .thenComparingLong(Stamp::middle)
                    .thenComparingLong(Stamp::low);

    /** The stamp of a record. Its number of copies is left out, because no reader sees it. */
    public static Stamp of(Key key, Siblings siblings) {
        if (siblings.context().isEmpty()) {
            return NONE;
        }
        VersionDigest digest = VersionDigest.of(key, siblings, 1);
        return new Stamp(digest.high(), digest.low(), 0);
    }

    @Override
    public int compareTo(Stamp other) {
        return ORDER.compare(this, other);
    }
}
