package coterie.storage.binary;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Decodes UTF-8 through a small cache, because nearly every message and record repeats one of a few
 * bucket names and content types. Thread-safe without locks: strings are immutable, and a lost
 * update costs only one more decoding.
 */
final class RecentStrings {

    private static final int MAX_CACHED_BYTES = 64;
    private static final @Nullable String[] CACHE = new String[256];

    private RecentStrings() {}

    static String decode(ByteBuffer buffer, int offset, int length) {
        if (length > MAX_CACHED_BYTES) {
            return decodeUncached(buffer, offset, length);
        }
        int hash =
                31 * (31 * length + buffer.get(offset + length / 2))
                        + buffer.get(offset + length - 1);
        int slot = hash & (CACHE.length - 1);
        String text = CACHE[slot];
        if (text == null || text.length() != length || !matchesAscii(text, buffer, offset)) {
            text = decodeUncached(buffer, offset, length);
            CACHE[slot] = text;
        }
        return text;
    }

    /**
     * Whether the bytes spell this ASCII string. Bytes outside ASCII are negative, so they match no
     * character, and such text is decoded again.
     */
    private static boolean matchesAscii(String text, ByteBuffer buffer, int offset) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) != buffer.get(offset + i)) {
                return false;
            }
        }
        return true;
    }

    private static String decodeUncached(ByteBuffer buffer, int offset, int length) {
        byte[] bytes = new byte[length];
        buffer.get(offset, bytes);
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
