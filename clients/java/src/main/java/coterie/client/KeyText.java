package coterie.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * Converts keys to and from their escaped forms. A key is any bytes. In a string, a byte that is
 * not UTF-8 is an unpaired surrogate from U+DC80 to U+DCFF, as in Python's surrogateescape.
 */
final class KeyText {

    private static final int RAW_BYTE_BASE = 0xDC00;
    private static final Pattern RAW_BYTE = Pattern.compile("[\\x{DC80}-\\x{DCFF}]");

    private KeyText() {}

    /** The form in a JSON document and, after {@link Request#escape}, in a query. */
    static String escape(String key) {
        String text = Objects.requireNonNull(key, "the key or prefix is null").replace("%", "%25");
        if (Utf8.indexOfUnpairedSurrogate(key) < 0) {
            return text;
        }
        String escaped = RAW_BYTE.matcher(text).replaceAll(match -> escapeByte(match.group()));
        // Accepts only what a listing can return, so that no key has two spellings.
        return unescape(escaped).equals(key) ? escaped : Utf8.requireEncodable(key);
    }

    private static String escapeByte(String surrogate) {
        return String.format(Locale.ROOT, "%%%02X", surrogate.charAt(0) - RAW_BYTE_BASE);
    }

    /** The form in a path, which is percent-encoded only once. */
    static String escapeForPath(String key) {
        return Request.escape(escape(key)).replace("%25", "%");
    }

    /** Reverses {@link #escape}. */
    static String unescape(String escaped) {
        if (escaped.indexOf('%') < 0 && Utf8.indexOfUnpairedSurrogate(escaped) < 0) {
            return escaped;
        }
        String octets = new String(escaped.replace("+", "%2B").getBytes(UTF_8), ISO_8859_1);
        ByteBuffer in = ByteBuffer.wrap(URLDecoder.decode(octets, ISO_8859_1).getBytes(ISO_8859_1));
        CharBuffer out = CharBuffer.allocate(in.remaining());
        CharsetDecoder decoder = UTF_8.newDecoder();
        while (decoder.decode(in, out, true).isError()) {
            out.put((char) (RAW_BYTE_BASE + Byte.toUnsignedInt(in.get())));
        }
        return out.flip().toString();
    }
}
