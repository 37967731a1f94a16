package coterie.http.keys.body;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.Arrays;
import tools.jackson.core.JsonParser;

/**
 * Extracts the bytes of a value that is embedded in a JSON document as {@code text} or {@code
 * json}.
 */
public final class EmbeddedValue {

    private EmbeddedValue() {}

    /**
     * Encodes the text in the charset of the content type.
     *
     * @throws IOException if the charset is unsupported or lacks a character; characters are never
     *     substituted
     */
    public static byte[] encodeText(String text, String contentType) throws IOException {
        Charset charset = MediaType.of(contentType).charset();
        if (charset == null || !charset.canEncode()) {
            throw new IOException("the charset of '" + contentType + "' is not supported");
        }
        try {
            return encodeText(text, charset);
        } catch (CharacterCodingException e) {
            throw new IOException(
                    "its text has characters that '" + contentType + "' cannot encode", e);
        }
    }

    /**
     * Encodes the text.
     *
     * @throws CharacterCodingException if the charset lacks one of its characters
     */
    public static byte[] encodeText(String text, Charset charset) throws CharacterCodingException {
        ByteBuffer buffer = charset.newEncoder().encode(CharBuffer.wrap(text));
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    /**
     * Returns the original bytes of the JSON value at the parser's position, optionally with the
     * surrounding whitespace.
     */
    public static byte[] readJson(JsonParser parser, byte[] document, boolean keepWhitespace) {
        return readJson(parser, document, 0, keepWhitespace);
    }

    /** Like the other {@code readJson}, for a parser that began at this offset of the document. */
    static byte[] readJson(JsonParser parser, byte[] document, int offset, boolean keepWhitespace) {
        int from = offset + (int) parser.currentTokenLocation().getByteOffset();
        parser.skipChildren();
        // Strings are parsed lazily, so the end offset is correct only after this call.
        parser.finishToken();
        int to = offset + (int) parser.currentLocation().getByteOffset();
        if (!keepWhitespace) {
            return Arrays.copyOfRange(document, from, to);
        }
        int start = from;
        while (document[start - 1] != ':') {
            start--;
        }
        int end = to;
        while (end < document.length && document[end] != '}' && document[end] != ',') {
            end++;
        }
        return Arrays.copyOfRange(document, start, end);
    }
}
