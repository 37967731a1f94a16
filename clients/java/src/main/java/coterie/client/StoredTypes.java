package coterie.client;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the content type of the bytes of a stored value, and of a {@link Versioned}. Another
 * parameter of a decoder, or another component of that record, would break callers.
 */
final class StoredTypes {

    static final Pattern CHARSET = Pattern.compile("(?i);\\s*charset\\s*=\\s*\"?([^;\"\\s]+)\"?");

    private static final WeakIdentityMap<String> TYPES = new WeakIdentityMap<>();

    private StoredTypes() {}

    static <H> H mark(H holder, @Nullable String type) {
        if (type != null && !type.isEmpty()) {
            TYPES.put(holder, type);
        }
        return holder;
    }

    static @Nullable String of(Object holder) {
        return TYPES.get(holder);
    }

    /** Converts text from the charset that its content type names, if it names one. */
    static byte[] toUtf8(byte[] bytes, String type) throws IOException {
        Matcher named = CHARSET.matcher(type);
        if (!named.find() || named.group(1).equalsIgnoreCase("utf-8")) {
            return bytes;
        }
        try {
            Charset charset = Charset.forName(named.group(1));
            return Utf8.encode(charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
        } catch (CharacterCodingException | IllegalArgumentException e) {
            throw new IOException("it is not text in a known charset: " + type, e);
        }
    }
}
