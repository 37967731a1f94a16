package coterie.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;

/**
 * Converts the values of a type to and from their stored bytes. With the codecs of this class, a
 * write that replaces a read keeps the stored content type. Your own codec gets the stored bytes,
 * whatever their charset, and always writes its own content type.
 */
public record Codec<T>(
        String contentType, Conversion<T, byte[]> encoder, Conversion<byte[], T> decoder) {

    /** Stores bytes as they are. */
    public static final Codec<byte[]> BYTES =
            new Codec<>("application/octet-stream", bytes -> bytes, bytes -> bytes);

    /**
     * Writes text in UTF-8, and reads it in its stored charset. An unknown charset, invalid bytes
     * and unpaired surrogates are errors.
     */
    public static final Codec<String> TEXT =
            new Codec<>("text/plain; charset=utf-8", Utf8::encode, Utf8::decode);

    private static final String JSON_TYPE = "application/json";

    /** A function that encodes or decodes a value. */
    @FunctionalInterface
    public interface Conversion<A, B> {
        B apply(A from) throws IOException;
    }

    /**
     * Stores a type as JSON, with {@code java.time} values as ISO 8601 strings. If the type lacks a
     * stored field, or would round or convert its value, the read succeeds, but a write that
     * replaces this read fails. See {@link #discarding}.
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
                JSON_TYPE,
                mapper::writeValueAsBytes,
                new JsonDecoder<>(mapper, type, false, Set.of()));
    }

    /**
     * Returns a JSON codec whose writes may drop or convert the stored fields with these names, at
     * any depth. Use it after you have removed or renamed a field, or changed its type.
     */
    public Codec<T> discarding(String... fields) {
        if (!(decoder instanceof JsonDecoder<T> json)) {
            throw new IllegalStateException("only a result of Codec.json can discard fields");
        }
        return new Codec<>(contentType, encoder, json.discarding(fields));
    }

    /** The codec for a read that the client itself writes back. */
    Codec<T> forUpdate() {
        return decoder instanceof JsonDecoder<T> json
                ? new Codec<>(contentType, encoder, json.forUpdate())
                : this;
    }

    StoredValue encodeWithType(T value) {
        return new StoredValue(encode(value), contentType);
    }

    /** Encodes a write that replaces this read, unless that would erase what decoding has lost. */
    StoredValue encodeReplacing(Versioned<?> previous, T value) {
        previous.requireExact();
        return new StoredValue(encode(value), contentTypeAfter(previous.contentType()));
    }

    private String contentTypeAfter(@Nullable String stored) {
        if (stored == null || stored.isEmpty() || !(equals(BYTES) || equals(TEXT) || isJson())) {
            return contentType;
        }
        return equals(BYTES)
                ? stored
                : StoredValue.CHARSET.matcher(stored).replaceAll("; charset=utf-8");
    }

    private boolean isJson() {
        return decoder instanceof JsonDecoder && contentType.equals(JSON_TYPE);
    }

    /** Adds the stored content type to a result, unless it is this codec's own. */
    Versioned<T> withStoredType(Versioned<T> result, String type) {
        return contentType.equals(type) ? result : result.withContentType(type);
    }

    byte[] encode(T value) {
        try {
            return encoder.apply(Objects.requireNonNull(value, "the value is null"));
        } catch (IOException | JacksonException e) {
            throw DocumentCodec.unchecked(e);
        }
    }

    /** Decodes a strong key. */
    Versioned<T> read(String key, Optional<StoredValue> value, @Nullable String version) {
        return read(
                        key,
                        value.stream().toList(),
                        version,
                        values -> values.stream().filter(Objects::nonNull).findFirst())
                .withDeleted(value.isEmpty());
    }

    /** Decodes the values of a key, and remembers what a write that replaces them must keep. */
    Versioned<T> read(
            String key,
            List<StoredValue> siblings,
            @Nullable String version,
            Function<List<T>, Optional<T>> merge) {
        List<String> losses = new ArrayList<>();
        List<T> values = siblings.stream().map(value -> decode(key, value, losses::add)).toList();
        Versioned<T> read = new Versioned<>(key, merge.apply(values), version);
        if (siblings.isEmpty()) {
            return read;
        }
        if (!losses.isEmpty()) {
            read = read.withLoss(() -> Optional.of(losses.getFirst()));
        } else if (decoder instanceof JsonDecoder<T> json && !json.isForUpdate()) {
            read = read.withLoss(() -> findLoss(key, siblings));
        }
        String type = siblings.getFirst().contentType();
        boolean isShared = siblings.stream().map(StoredValue::contentType).allMatch(type::equals);
        return isShared ? withStoredType(read, type) : read;
    }

    /** Decodes again, because the application may have modified the value. */
    private Optional<String> findLoss(String key, List<StoredValue> siblings) {
        List<String> losses = new ArrayList<>();
        siblings.forEach(value -> forUpdate().decode(key, value, losses::add));
        return losses.stream().findFirst();
    }

    /** A failure names the key, because one request may read many keys. */
    T decode(String key, StoredValue value, Consumer<String> onLoss) {
        try {
            String type = value.contentType();
            // A JSON media type has no charset.
            boolean hasCharset =
                    equals(TEXT) || (isJson() && type.regionMatches(true, 0, "text/", 0, 5));
            byte[] input = hasCharset && !type.equals(contentType) ? value.toUtf8() : value.bytes();
            return decoder instanceof JsonDecoder<T> json
                    ? json.decode(input, onLoss)
                    : decoder.apply(input);
        } catch (IOException | JacksonException e) {
            throw new UncheckedIOException(
                    decodeFailureMessage(key) + ": " + e, DocumentCodec.checked(e));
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
