package coterie.storage.merkle;

import coterie.ring.Key;
import coterie.storage.version.Siblings;
import java.util.Locale;

/**
 * A 128-bit digest of the version of a key that a replica stores. Two digests are equal exactly if
 * the key, the causal context, the siblings' dots, tombstone flags and revisions, and the replica
 * count are equal, except with probability 2⁻¹²⁸.
 *
 * <p>Values are not hashed, so the cost is independent of their size. A dot is never reissued, so
 * it identifies a value together with its revision.
 *
 * <p>Digests form a group under {@link #plus}, which adds each half modulo 2⁶⁴. The digest of a set
 * of records is the sum of their digests in any order, and {@link #minus} removes a record.
 *
 * <p>Two different sets with the same sum would hide a difference. For digests that behave
 * randomly, the probability is 2⁻¹²⁸. The known attack on additive hashes (Wagner's generalised
 * birthday, 2002) requires choosing the digests of many records. A client chooses keys and values,
 * but not the random incarnations or the counters in the dots, and it never sees a digest. XOR
 * would also work, but a record counted twice by mistake would cancel out, whereas a sum reveals
 * it.
 *
 * @param high the first 64 bits
 * @param low the last 64 bits
 */
public record VersionDigest(long high, long low) {

    /** The digest of an empty set of records. */
    public static final VersionDigest NONE = new VersionDigest(0, 0);

    /**
     * The digest of one key's version. The algorithm must never change, because digests are stored
     * on disk and sent between nodes.
     *
     * @param replicaCount the largest N that any write of the key requested
     */
    public static VersionDigest of(Key key, Siblings siblings, int replicaCount) {
        return Murmur3.digest(key, siblings, replicaCount);
    }

    /** The digest of a key whose version is identified by these numbers, such as a ballot's. */
    public static VersionDigest ofNumbers(Key key, long... numbers) {
        return Murmur3.digest(key, numbers);
    }

    public VersionDigest plus(VersionDigest other) {
        return new VersionDigest(high + other.high, low + other.low);
    }

    public VersionDigest minus(VersionDigest other) {
        return new VersionDigest(high - other.high, low - other.low);
    }

    public boolean isNone() {
        return high == 0 && low == 0;
    }

    /** 32 hexadecimal digits. */
    @Override
    public String toString() {
        return String.format(Locale.ROOT, "%016x%016x", high, low);
    }
}
