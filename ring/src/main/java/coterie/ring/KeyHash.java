package coterie.ring;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.util.Arrays;

/**
 * The hash that places a key on the ring: XXH64 with seed 0 over the bucket's bytes, one zero byte,
 * and the key's bytes. No bucket holds a zero byte, so no two keys hash the same bytes. A key in a
 * collection is placed by the hash of the collection's name.
 *
 * <p>It is part of the disk format and of the wire format, and never changes.
 */
public final class KeyHash {

    private static final Hasher64 XXH64 = Hashing.xxh64();

    private KeyHash() {}

    /** Hashes two numbers, as their 16 little-endian bytes. */
    public static long ofNumbers(long first, long second) {
        return XXH64.hashLongLongToLong(first, second);
    }

    /**
     * Hashes a key.
     *
     * @param bucketAscii the bucket name in ASCII
     * @param key the key's bytes
     */
    public static long of(byte[] bucketAscii, byte[] key) {
        byte[] joined = Arrays.copyOf(bucketAscii, bucketAscii.length + 1 + key.length);
        System.arraycopy(key, 0, joined, bucketAscii.length + 1, key.length);
        return xxh64(joined);
    }

    static long xxh64(byte[] bytes) {
        return XXH64.hashBytesToLong(bytes);
    }
}
