package coterie.benchmarks.load.workload;

import static java.nio.charset.StandardCharsets.US_ASCII;

import coterie.benchmarks.harness.Formats;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.random.RandomGenerator;

/** Generates the keys and values that the clients of one thread write. */
public final class PayloadGenerator {
    /** The length of each key. */
    public static final int KEY_BYTES = 13;

    private static final byte[] KEY_PREFIX = "key".getBytes(US_ASCII);

    /** What the values contain. */
    public enum Values {
        /** Bytes that do not compress. */
        random("application/octet-stream"),
        /** Arrays of small records, which compress well. */
        json("application/json");

        private final String contentType;

        Values(String contentType) {
            this.contentType = contentType;
        }
    }

    /**
     * Values are slices of one block, which is so long that a store's compression finds no repeated
     * values.
     */
    private static final int MIN_BLOCK_BYTES = 1 << 20;

    private static final List<String> WORDS =
            List.of("blue", "chair", "cotton", "desk", "garden", "lamp", "large", "shirt", "small");

    private final Values values;
    private final byte[] block;
    private final int length;
    private int offset;

    public PayloadGenerator(Values values, int length, RandomGenerator random) {
        this.values = values;
        this.length = length;
        block = new byte[length == 0 ? 0 : length * (MIN_BLOCK_BYTES / length + 2)];
        if (values == Values.random) {
            random.nextBytes(block);
            return;
        }
        for (int start = 0; start < block.length; start += length) {
            System.arraycopy(json(length, random).getBytes(US_ASCII), 0, block, start, length);
        }
    }

    /** Returns as many records as fit, padded with spaces. */
    private static String json(int length, RandomGenerator random) {
        StringJoiner array = new StringJoiner(",", "[", "]").setEmptyValue("0");
        while (true) {
            String record =
                    Formats.format(
                            "{\"id\":%d,\"name\":\"%s %s\",\"cents\":%d}",
                            random.nextInt(1_000_000),
                            WORDS.get(random.nextInt(WORDS.size())),
                            WORDS.get(random.nextInt(WORDS.size())),
                            random.nextInt(10_000));
            if (array.length() + 1 + record.length() > length) {
                return array + " ".repeat(length - array.length());
            }
            array.add(record);
        }
    }

    public String contentType() {
        return values.contentType;
    }

    /** The length of each value, in bytes. */
    public int length() {
        return length;
    }

    /** Appends a value, which differs from call to call. */
    public void putNext(ByteBuffer request) {
        offset = offset + length < block.length ? offset + length : 0;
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
