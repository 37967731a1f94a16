package coterie.simulator.check;

import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Creates the values that clients write. Each value identifies its write, and none is written
 * twice.
 */
public final class NamedValues {

    private static final byte PADDING = '.';

    private NamedValues() {}

    /** Returns a value that starts with the name, and is padded to at least the given size. */
    public static Content create(String name, int minBytes) {
        byte[] text = name.getBytes(StandardCharsets.UTF_8);
        byte[] padded = Arrays.copyOf(text, Math.max(minBytes, text.length + 1));
        Arrays.fill(padded, text.length, padded.length, PADDING);
        return new Content("text/plain", padded);
    }

    public static String nameOf(Value value) {
        return switch (value) {
            case Content content -> {
                byte[] bytes = content.bytes();
                int length = 0;
                while (length < bytes.length && bytes[length] != PADDING) {
                    length++;
                }
                yield new String(bytes, 0, length, StandardCharsets.UTF_8);
            }
            case Tombstone _ -> "deletion";
        };
    }
}
