package coterie.storage.row;

import coterie.ring.Key;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.Siblings;
import java.util.Comparator;

/**
 * A version stamp for change feeds: the digest of an ordinary key's record, or three numbers that
 * the replication layer derives from a strong key's register. Replicas with equal stamps have equal
 * states.
 */
public record Stamp(long high, long middle, long low) implements Comparable<Stamp> {
    /** The stamp of a key that has no stored state. */
    public static final Stamp NONE = new Stamp(0, 0, 0);

    private static final Comparator<Stamp> ORDER =
            Comparator.comparingLong(Stamp::high)
                    .thenComparingLong(Stamp::middle)
                    .thenComparingLong(Stamp::low);

    /** Returns a record's stamp. The replica count is excluded, because clients do not see it. */
    public static Stamp of(Key key, Siblings siblings) {
        if (siblings.hasNoWrite()) {
            return NONE;
        }
        VersionDigest digest = VersionDigest.of(key, siblings, 1);
        return new Stamp(digest.high(), digest.low(), 0);
    }

    /** Returns a digest of the key with this stamp, which can be added to those of other keys. */
    public VersionDigest digest(Key key) {
        return equals(NONE) ? VersionDigest.NONE : VersionDigest.ofNumbers(key, high, middle, low);
    }

    @Override
    public int compareTo(Stamp other) {
        return ORDER.compare(this, other);
    }
}
