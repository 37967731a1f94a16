package coterie.cluster.register;

import static java.nio.charset.StandardCharsets.US_ASCII;

import coterie.storage.version.Content;
import coterie.storage.version.Value;
import org.jspecify.annotations.Nullable;

/**
 * The integer that a register holds.
 *
 * @param expiresAtMillis when it expires, or {@link Value#NEVER}
 */
public record Count(long value, long expiresAtMillis) {

    /** What a missing key counts as. */
    public static final Count MISSING = new Count(0, Value.NEVER);

    /** The longest 64-bit integer has 20 characters. The rest allows for white space. */
    private static final int MAX_BYTES = 64;

    /**
     * Returns null unless the value is a 64-bit integer in decimal digits. As in JSON, it may have
     * white space around it, but no plus sign or leading zero.
     */
    public static @Nullable Count of(@Nullable Value value) {
        if (!(value instanceof Content content) || content.sizeBytes() > MAX_BYTES) {
            return null;
        }
        String text = new String(content.bytes(), US_ASCII).strip();
        try {
            long number = Long.parseLong(text);
            return text.equals(Long.toString(number))
                    ? new Count(number, content.expiresAtMillis())
                    : null;
        } catch (NumberFormatException _) {
            return null;
        }
    }
}
