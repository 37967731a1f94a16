package coterie.storage.core;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.SplittableRandom;

/**
 * A hash function for in-memory hash tables, keyed with a secret so that clients cannot choose
 * colliding keys. It multiplies each eight bytes by the secret, and folds the halves of the
 * product.
 */
final class KeyedHash {

    private static final VarHandle LONGS =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final long start;
    private final long factor;

    /**
     * @param secret which no client can know; a backup holds it, but only admins get one
     */
    KeyedHash(long secret) {
        SplittableRandom random = new SplittableRandom(secret);
        this.start = random.nextLong();
        this.factor = random.nextLong() | 1;
    }

    int of(byte[] key) {
        long state = folded(start ^ key.length);
        int at = 0;
        for (; key.length - at >= Long.BYTES; at += Long.BYTES) {
            state = folded(state ^ (long) LONGS.get(key, at));
        }
        long rest = 0;
        for (; at < key.length; at++) {
            rest = rest << Byte.SIZE | Byte.toUnsignedLong(key[at]);
        }
        return (int) folded(folded(state ^ rest));
    }

    private long folded(long word) {
        return (word * factor) ^ Math.unsignedMultiplyHigh(word, factor);
    }
}
