package coterie.storage.scan;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.util.Arrays;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * A range of a bucket's keys in one partition, and the direction in which to read it.
 *
 * @param prefix the key prefix, or empty for all keys
 * @param from the inclusive lower bound, or null
 * @param before the exclusive upper bound, or null
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record KeyRange(
        String bucket,
        PartitionId partition,
        byte[] prefix,
        byte @Nullable [] from,
        byte @Nullable [] before,
        boolean reverse) {

    /** A bound may be the {@link #successor} of the longest key. */
    public static final int MAX_BOUND_BYTES = Key.MAX_KEY_BYTES + 1;

    private static final Comparator<byte[]> ASCENDING = Arrays::compareUnsigned;
    private static final Comparator<byte[]> DESCENDING = ASCENDING.reversed();

    // This is not a compact constructor, because other modules would
    // then not see the {@code @Nullable} annotations.
    public KeyRange(
            String bucket,
            PartitionId partition,
            byte[] prefix,
            byte @Nullable [] from,
            byte @Nullable [] before,
            boolean reverse) {
        if (!Key.isClientBucket(bucket) && !Key.isInternalBucket(bucket)) {
            throw new IllegalArgumentException("bucket '" + bucket + "' is not " + Key.BUCKET_RULE);
        }
        if (isTooLong(prefix) || isTooLong(from) || isTooLong(before)) {
            throw new IllegalArgumentException(
                    "a prefix or bound has more than " + MAX_BOUND_BYTES + " bytes");
        }
        this.bucket = bucket;
        this.partition = partition;
        this.prefix = prefix;
        this.from = from;
        this.before = before;
        this.reverse = reverse;
    }

    private static boolean isTooLong(byte @Nullable [] bound) {
        return bound != null && bound.length > MAX_BOUND_BYTES;
    }

    /** The unsigned byte order, or its reverse. */
    public static Comparator<byte[]> order(boolean reverse) {
        return reverse ? DESCENDING : ASCENDING;
    }

    /** The least byte string that is greater than the key. */
    public static byte[] successor(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    /** The greatest byte string that is less than the key, and no longer than a key can be. */
    public static byte[] predecessor(byte[] key) {
        int last = key.length - 1;
        if (key[last] == 0) {
            return Arrays.copyOf(key, last);
        }
        byte[] previous = Arrays.copyOf(key, Key.MAX_KEY_BYTES);
        previous[last]--;
        Arrays.fill(previous, key.length, previous.length, (byte) 0xFF);
        return previous;
    }

    /** Returns the rest of the range after this key, in the direction of reading. */
    public KeyRange after(byte[] key) {
        return new KeyRange(
                bucket,
                partition,
                prefix,
                reverse ? from : successor(key),
                reverse ? key : before,
                reverse);
    }

    /** The inclusive lower bound that results from {@code prefix} and {@code from}. */
    public byte[] lowerBound() {
        return from != null && Arrays.compareUnsigned(from, prefix) > 0 ? from : prefix;
    }

    /** The exclusive upper bound that results from {@code prefix} and {@code before}. */
    public byte[] upperBound() {
        // The padded prefix is longer than any key, so it sorts after every key with that prefix.
        byte[] end = Arrays.copyOf(prefix, MAX_BOUND_BYTES);
        Arrays.fill(end, prefix.length, end.length, (byte) 0xFF);
        return before != null && Arrays.compareUnsigned(before, end) < 0 ? before : end;
    }
}
