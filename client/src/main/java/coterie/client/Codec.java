package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;

/** Converts the values of a type to and from their stored bytes. */
public record Codec<T>(
        String contentType, Conversion<T, byte[]> encoder, Conversion<byte[], T> decoder) {

    /** Stores bytes as they are. */
    public static final Codec<byte[]> BYTES =
            new Codec<>("application/octet-stream", bytes -> bytes, bytes -> bytes);

    /** Stores text in UTF-8. */
    public static final Codec<String> TEXT =
            new Codec<>(
                    "text/plain; charset=utf-8",
                    text -> text.getBytes(UTF_8),
                    bytes -> new String(bytes, UTF_8));

    /** A function that encodes or decodes a value. */
    @FunctionalInterface
    public interface Conversion<A, B> {
        B apply(A from) throws IOException;
    }

    /**
     * Stores a type as JSON, with {@code java.time} values as ISO 8601 strings. Unknown fields are
     * ignored, so a value that is read and written back loses them.
     */
    public static <T> Codec<T> json(Class<T> type) {
        return json(JsonValues.MAPPER, JsonValues.MAPPER.constructType(type));
    }

    /** Like {@link #json(Class)}, for a generic type. */
    public static <T> Codec<T> json(TypeReference<T> type) {
        return json(JsonValues.MAPPER, JsonValues.MAPPER.constructType(type));
    }

    /** Stores a type as JSON with the application's own mapper. */
    public static <T> Codec<T> json(ObjectMapper mapper, JavaType type) {
        return new Codec<>(
                "application/json",
                mapper::writeValueAsBytes,
                bytes -> mapper.readValue(bytes, type));
    }

    byte[] encode(T value) {
        try {
            return encoder.apply(Objects.requireNonNull(value));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A failure names the key, because one request may read many keys. */
    T decode(String key, byte[] bytes) {
        try {
            return decoder.apply(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(decodeFailureMessage(key) + ": " + e, e);
        } catch (RuntimeException e) {
            // Not wrapped, so that the application can catch its own exception type.
            e.addSuppressed(new IOException(decodeFailureMessage(key)));
            throw e;
        }
    }

    static String decodeFailureMessage(String key) {
        return "cannot decode the value of '" + key + "'";
    }
}
