package coterie.client;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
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

    /** The content type of a write that replaces this read. */
    String contentTypeAfter(Versioned<?> previous) {
        // The snapshot of a transaction has undecoded bytes.
        String stored =
                Optional.ofNullable(StoredTypes.of(previous))
                        .or(() -> previous.value().map(StoredTypes::of))
                        .orElse(null);
        if (stored == null || !(equals(BYTES) || equals(TEXT) || isJson())) {
            return contentType;
        }
        return equals(BYTES)
                ? stored
                : StoredTypes.CHARSET.matcher(stored).replaceAll("; charset=utf-8");
    }

    private boolean isJson() {
        return decoder instanceof JsonDecoder && contentType.equals(JSON_TYPE);
    }

    /** Notes the content type of bytes or a result, unless it is the usual one. */
    <H> H withStoredType(H holder, @Nullable String type) {
        return contentType.equals(type) ? holder : StoredTypes.mark(holder, type);
    }

    /** The bytes of these values, with their content types {@linkplain #withStoredType noted}. */
    List<byte[]> bytesOf(List<DocumentCodec.Value> values) {
        return values.stream()
                .map(value -> withStoredType(value.bytes(), value.contentType()))
                .toList();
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
        return read(
                        key,
                        bytes == null ? List.of() : List.of(bytes),
                        version,
                        values -> values.stream().filter(Objects::nonNull).findFirst())
                .markDeletedIf(bytes == null);
    }

    /** Decodes the values of a key, and remembers what a write that replaces them must keep. */
    Versioned<T> read(
            String key,
            List<byte[]> siblings,
            @Nullable String version,
            Function<List<T>, Optional<T>> merge) {
        List<String> losses = new ArrayList<>();
        List<T> values = siblings.stream().map(bytes -> decode(key, bytes, losses::add)).toList();
        Versioned<T> read = new Versioned<>(key, merge.apply(values), version);
        if (!losses.isEmpty()) {
            RoundedReads.add(read, losses.get(0));
        } else if (decoder instanceof JsonDecoder<T> json
                && !json.isForUpdate()
                && !siblings.isEmpty()) {
            RoundedReads.defer(read, () -> findLoss(key, siblings));
        }
        String type = siblings.isEmpty() ? null : StoredTypes.of(siblings.get(0));
        boolean isShared =
                type != null && siblings.stream().map(StoredTypes::of).allMatch(type::equals);
        return isShared ? withStoredType(read, type) : read;
    }

    /** Decodes again, because the application may have modified the value. */
    private Optional<String> findLoss(String key, List<byte[]> siblings) {
        List<String> losses = new ArrayList<>();
        siblings.forEach(bytes -> forUpdate().decode(key, bytes, losses::add));
        return losses.stream().findFirst();
    }

    /** A failure names the key, because one request may read many keys. */
    T decode(String key, byte[] bytes, Consumer<String> onLoss) {
        try {
            String type = StoredTypes.of(bytes);
            // A JSON media type has no charset.
            byte[] input =
                    type != null
                                    && (equals(TEXT)
                                            || (isJson()
                                                    && type.regionMatches(true, 0, "text/", 0, 5)))
                            ? StoredTypes.toUtf8(bytes, type)
                            : bytes;
            return decoder instanceof JsonDecoder<T> json
                    ? json.decode(input, onLoss)
                    : decoder.apply(input);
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
