package coterie.storage.core.tables;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.SplittableRandom;

/**
 * A hash function for keys of rows, keyed with a secret so that clients cannot choose colliding
 * keys. It multiplies each eight bytes by the secret, and folds the halves of the product.
 */
public final class KeyedHash {

    private static final VarHandle LONGS =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final long seed;
    private final long factor;

    /**
     * @param secret a value that clients must not know; backups contain it, but only administrators
     *     can take them
     */
    public KeyedHash(long secret) {
        SplittableRandom random = new SplittableRandom(secret);
        this.seed = random.nextLong();
        this.factor = random.nextLong() | 1;
    }

    public int of(byte[] key) {
        return (int) of(key, seed, factor);
    }

    /** The result is stored in {@link ChecksumBlock}s, so the algorithm must never change. */
    static long of(byte[] key, long seed, long factor) {
        long state = mix(seed ^ key.length, factor);
        int offset = 0;
        for (; key.length - offset >= Long.BYTES; offset += Long.BYTES) {
            state = mix(state ^ (long) LONGS.get(key, offset), factor);
        }
        long tailBytes = 0;
        for (; offset < key.length; offset++) {
            tailBytes = tailBytes << Byte.SIZE | Byte.toUnsignedLong(key[offset]);
        }
        return mix(mix(state ^ tailBytes, factor), factor);
    }

    private static long mix(long word, long factor) {
        return (word * factor) ^ Math.unsignedMultiplyHigh(word, factor);
    }
}
