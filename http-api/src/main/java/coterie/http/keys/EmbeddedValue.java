package coterie.http.keys;

import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.Arrays;

/**
 * Extracts the bytes of a value that is embedded in a JSON document as {@code text} or {@code
 * json}.
 */
public final class EmbeddedValue {

    private EmbeddedValue() {}

    /**
     * The text's bytes in the charset that its type names.
     *
     * @throws IOException where it cannot be written in that, so that no character becomes another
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
     * The text's bytes.
     *
     * @throws CharacterCodingException where the charset lacks a character of it
     */
    public static byte[] encodeText(String text, Charset charset) throws CharacterCodingException {
        ByteBuffer buffer = charset.newEncoder().encode(CharBuffer.wrap(text));
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    /**
     * The value's own bytes; if exact, all that stands between the colon and what follows the
     * value.
     */
    public static byte[] readJson(JsonParser parser, byte[] document, boolean keepWhitespace)
            throws IOException {
        int from = (int) parser.currentTokenLocation().getByteOffset();
        parser.skipChildren();
        // A text is read lazily, and ends where the parser stands only once it has been.
        parser.finishToken();
        int to = (int) parser.currentLocation().getByteOffset();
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
