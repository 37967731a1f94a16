package coterie.benchmarks.load.workload;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** Generates the keys and values that the clients of one thread write. */
public final class PayloadGenerator {
    /** The length of each key. */
    public static final int KEY_BYTES = 13;

    private static final byte[] KEY_PREFIX = "key".getBytes(US_ASCII);

    /**
     * Values are slices of a random block, which is so long that a store's compression finds no
     * repetitions.
     */
    private static final int OFFSET_RANGE = 1 << 20;

    private final byte[] block;
    private final int length;
    private int offset;

    public PayloadGenerator(int length, RandomGenerator random) {
        this.length = length;
        block = new byte[length + OFFSET_RANGE];
        random.nextBytes(block);
    }

    /** The length of each value, in bytes. */
    public int length() {
        return length;
    }

    /** Appends a value, which differs from call to call. */
    public void putNext(ByteBuffer request) {
        offset = (offset + (length | 1)) % OFFSET_RANGE;
        request.put(block, offset, length);
    }

    /** Returns a value that does not compress, and is the same in every run. */
    public static byte[] randomValue(int length) {
        byte[] value = new byte[length];
        new SplittableRandom(1).nextBytes(value);
        return value;
    }

    /** Writes the key of the given index. */
    public static void putKey(int index, ByteBuffer request) {
        int end = request.position() + KEY_BYTES;
        request.put(KEY_PREFIX);
        int remainingDigits = index;
        for (int position = end - 1; position >= request.position(); position--) {
            request.put(position, (byte) ('0' + remainingDigits % 10));
            remainingDigits /= 10;
        }
        request.position(end);
    }
}
