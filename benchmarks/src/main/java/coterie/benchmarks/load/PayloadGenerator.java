package coterie.benchmarks.load;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.util.random.RandomGenerator;

/** Generates the keys and values that the clients of one thread write. */
public final class PayloadGenerator {
    /** The length of each key. */
    public static final int KEY_BYTES = 13;

    private static final byte[] KEY_START = "key".getBytes(US_ASCII);

    /**
     * Values are windows of a random block, which is too long for a store's compression to find
     * repeats in it.
     */
    private static final int WINDOWS = 1 << 20;

    private final byte[] block;
    private final int length;
    private int window;

    public PayloadGenerator(int length, RandomGenerator random) {
        this.length = length;
        block = new byte[length + WINDOWS];
        random.nextBytes(block);
    }

    /** Of each value, in bytes. */
    public int length() {
        return length;
    }

    /** Writes another value each time. */
    public void putNext(ByteBuffer request) {
        window = (window + (length | 1)) % WINDOWS;
        request.put(block, window, length);
    }

    /** Writes the key of the given index. */
    public static void putKey(int index, ByteBuffer request) {
        int end = request.position() + KEY_BYTES;
        request.put(KEY_START);
        int rest = index;
        for (int at = end - 1; at >= request.position(); at--) {
            request.put(at, (byte) ('0' + rest % 10));
            rest /= 10;
        }
        request.position(end);
    }
}
