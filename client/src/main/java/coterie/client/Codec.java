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

    public static final Codec<byte[]> BYTES =
            new Codec<>("application/octet-stream", bytes -> bytes, bytes -> bytes);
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

    public static <T> Codec<T> json(Class<T> type) {
        return json(DocumentCodec.JSON, DocumentCodec.JSON.constructType(type));
    }

    public static <T> Codec<T> json(TypeReference<T> type) {
        return json(DocumentCodec.JSON, DocumentCodec.JSON.constructType(type));
    }

    /** By a mapper of your own. */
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

    T decode(byte[] bytes) {
        try {
            return decoder.apply(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
