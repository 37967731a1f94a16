package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.Arrays;

/** Converts text exactly or fails, where the JDK would substitute a character. */
final class Utf8 {

    private Utf8() {}

    static String decode(byte[] bytes) throws IOException {
        String text = new String(bytes, UTF_8);
        int offset = text.indexOf(0xFFFD) < 0 ? -1 : Arrays.mismatch(bytes, text.getBytes(UTF_8));
        if (offset >= 0) {
            throw new IOException("invalid UTF-8 at byte " + offset);
        }
        return text;
    }

    static byte[] encode(String text) {
        int index = indexOfUnpairedSurrogate(text);
        if (index >= 0) {
            throw new IllegalArgumentException(
                    "the text has an unpaired surrogate at index " + index);
        }
        return text.getBytes(UTF_8);
    }

    /** Returns a name or a key, which is short enough to quote if it is rejected. */
    static String requireEncodable(String text) {
        if (indexOfUnpairedSurrogate(text) >= 0) {
            throw new IllegalArgumentException("'" + text + "' has an unpaired surrogate");
        }
        return text;
    }

    static int indexOfUnpairedSurrogate(String text) {
        int index = 0;
        while (index < text.length()) {
            int codePoint = text.codePointAt(index);
            if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
                return index;
            }
            index += Character.charCount(codePoint);
        }
        return -1;
    }
}
