package coterie.http.protocol;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * The percent-encoding of keys. In a request target, each {@code %XX} is one byte, and every other
 * character is literal, including {@code +}. In documents, only {@code %} and bytes that are not
 * valid UTF-8 are encoded as {@code %XX}.
 */
public final class PercentEncoding {

    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    private static final char REPLACEMENT_CHARACTER = 0xFFFD;

    private PercentEncoding() {}

    /**
     * Decodes a part of a request target, once.
     *
     * @param text one character, up to 255, for each byte received
     * @param subject names the text in an error message
     * @throws RequestRejectedException if a {@code %} is not followed by two hexadecimal digits
     */
    public static byte[] decodeTarget(String text, int from, int to, String subject) {
        byte[] bytes = new byte[to - from];
        int length = 0;
        for (int i = from; i < to; i++) {
            char c = text.charAt(i);
            if (c == '%') {
                if (i + 2 >= to
                        || !HexFormat.isHexDigit(text.charAt(i + 1))
                        || !HexFormat.isHexDigit(text.charAt(i + 2))) {
                    throw malformed(subject, text.substring(i, Math.min(i + 3, to)));
                }
                bytes[length++] = (byte) HexFormat.fromHexDigits(text, i + 1, i + 3);
                i += 2;
            } else {
                bytes[length++] = (byte) c;
            }
        }
        return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    }

    /**
     * Decodes the form that is used in documents, and in the values of {@code prefix} and {@code
     * after}.
     *
     * @param text UTF-8 that may contain {@code %XX}
     * @throws RequestRejectedException if a {@code %} is not followed by two hexadecimal digits
     */
    public static byte[] decodeText(byte[] text, String subject) {
        String bytesAsChars = new String(text, StandardCharsets.ISO_8859_1);
        return decodeTarget(bytesAsChars, 0, bytesAsChars.length(), subject);
    }

    /**
     * Decodes a key from the form that is used in documents.
     *
     * @throws IllegalArgumentException if a {@code %} is not followed by two hexadecimal digits
     */
    public static byte[] decode(String text) {
        try {
            return decodeText(text.getBytes(StandardCharsets.UTF_8), "the key '" + text + "'");
        } catch (RequestRejectedException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Encodes for documents: only {@code %} and invalid UTF-8 become {@code %XX}. */
    public static String encode(byte[] bytes) {
        String plain = new String(bytes, StandardCharsets.UTF_8);
        if (plain.indexOf('%') < 0 && plain.indexOf(REPLACEMENT_CHARACTER) < 0) {
            return plain;
        }
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CharBuffer out = CharBuffer.allocate(bytes.length);
        StringBuilder text = new StringBuilder(bytes.length + 8);
        while (true) {
            CoderResult result = decoder.decode(in, out, true);
            appendEscapingPercent(out.flip(), text);
            out.clear();
            if (!result.isError()) {
                return text.toString();
            }
            for (int i = 0; i < result.length(); i++) {
                appendByte(in.get(), text);
            }
        }
    }

    /**
     * Encodes for a request path: everything except letters, digits and {@code -_~} becomes {@code
     * %XX}.
     */
    public static String encodeForTarget(byte[] bytes) {
        StringBuilder text = new StringBuilder(bytes.length + 16);
        for (byte b : bytes) {
            char c = (char) (b & 0xFF);
            boolean unreserved =
                    (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
            if (unreserved || c == '-' || c == '_' || c == '~') {
                text.append(c);
            } else {
                appendByte(b, text);
            }
        }
        return text.toString();
    }

    private static void appendEscapingPercent(CharBuffer chars, StringBuilder text) {
        while (chars.hasRemaining()) {
            char c = chars.get();
            if (c == '%') {
                text.append("%25");
            } else {
                text.append(c);
            }
        }
    }

    private static void appendByte(byte b, StringBuilder text) {
        HEX.toHexDigits(text.append('%'), b);
    }

    private static RequestRejectedException malformed(String subject, String invalidEscape) {
        return RequestRejectedException.badRequest(
                subject
                        + " has '"
                        + invalidEscape
                        + "': a % must be followed by two hexadecimal digits; write a literal % as %25");
    }
}
