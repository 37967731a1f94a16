package coterie.client;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Converts the values of a type to and from their stored bytes. */
public record Codec<T>(
        String contentType, Conversion<T, byte[]> encoder, Conversion<byte[], T> decoder) {

    /** Stores bytes as they are. */
    public static final Codec<byte[]> BYTES =
            new Codec<>("application/octet-stream", bytes -> bytes, bytes -> bytes);

    /** Stores text in UTF-8. Invalid bytes and unpaired surrogates are errors. */
    public static final Codec<String> TEXT =
            new Codec<>("text/plain; charset=utf-8", Utf8::encode, Utf8::decode);

    /** A function that encodes or decodes a value. */
    @FunctionalInterface
    public interface Conversion<A, B> {
        B apply(A from) throws IOException;
    }

    /**
     * Stores a type as JSON, with {@code java.time} values as ISO 8601 strings. Unknown fields are
     * ignored, so a value that is read and written back loses them. If the type rounds a stored
     * number, the read succeeds, but a write that replaces this read fails.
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
                new JsonDecoder<>(mapper, type, false));
    }

    /** The codec for a read that the client itself writes back. */
    Codec<T> forUpdate() {
        return decoder instanceof JsonDecoder<T> json
                ? new Codec<>(
                        contentType, encoder, new JsonDecoder<>(json.mapper(), json.type(), true))
                : this;
    }

    byte[] encode(T value) {
        try {
            return encoder.apply(Objects.requireNonNull(value, "the value is null"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Decodes a strong key, whose bytes are null if it is absent. */
    Versioned<T> read(String key, byte @Nullable [] bytes, @Nullable String version) {
        return RoundedReads.track(onRounding ->
                new Versioned<>(
                                key,
                                Optional.ofNullable(bytes)
                                        .map(value -> decode(key, value, onRounding)),
                                version)
                        .markDeletedIf(bytes == null));
    }

    /** A failure names the key, because one request may read many keys. */
    T decode(String key, byte[] bytes, Consumer<String> onRounding) {
        try {
            return decoder instanceof JsonDecoder<T> json
                    ? json.decode(bytes, onRounding)
                    : decoder.apply(bytes);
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
