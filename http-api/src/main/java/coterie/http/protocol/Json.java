package coterie.http.protocol;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.core.util.BufferRecycler;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Serializes small JSON documents, and parses and validates JSON text. */
public final class Json {

    public static final String CONTENT_TYPE = "application/json";

    public static final JsonFactory FACTORY =
            JsonFactory.builder()
                    .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
                    .disable(JsonReadFeature.ALLOW_TRAILING_COMMA)
                    .build();

    private static final JsonMapper MAPPER = JsonMapper.builder(FACTORY).build();

    /**
     * Limits nesting, because JSON trees are printed and compared recursively. It does not affect
     * stored values, which are never parsed into trees.
     */
    private static final int MAX_TREE_DEPTH = 32;

    private static final JsonFactory TREE_FACTORY =
            FACTORY.rebuild()
                    .streamReadConstraints(
                            StreamReadConstraints.builder().maxNestingDepth(MAX_TREE_DEPTH).build())
                    .build();

    private static final ObjectReader OBJECT_READER =
            new JsonMapper(TREE_FACTORY)
                    .reader()
                    .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .with(StreamReadFeature.STRICT_DUPLICATE_DETECTION);

    /**
     * Matches the location in Jackson's error messages, which mentions a parser setting if the
     * source is not a file.
     */
    private static final Pattern SOURCE_LOCATION =
            Pattern.compile("\\[Source: [^\\]]*; (line: [^\\]]*)]");

    /** The parser's references to its own settings and classes, which no client can change. */
    private static final Pattern PARSER_ADVICE =
            Pattern.compile(
                    "(: enable `| \\(consider enabling `| \\(not recognized as one| \\(bound as `).*"
                            + "|, from `StreamReadConstraints[^`]*`");

    private static final DateTimeFormatter TIME_FORMAT =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

    private Json() {}

    /** A time in RFC 3339, with milliseconds. */
    public static String formatTime(long millis) {
        return TIME_FORMAT.format(Instant.ofEpochMilli(millis));
    }

    /** Does the slow part of the first {@link #bytes} of these types in advance. */
    public static void createSerializers(Class<?>... types) {
        for (Class<?> type : types) {
            var _ = MAPPER.writerFor(type);
        }
    }

    /** Writes one document. */
    public interface DocumentWriter {
        void writeTo(JsonGenerator json) throws IOException;
    }

    /** Serializes a document in Jackson's buffers, as {@link #bytes} does. */
    public static byte[] write(DocumentWriter writer) {
        BufferRecycler buffers = FACTORY._getBufferRecycler();
        try (ByteArrayBuilder bytes = new ByteArrayBuilder(buffers)) {
            try (JsonGenerator json = FACTORY.createGenerator(bytes)) {
                writer.writeTo(json);
            }
            return bytes.getClearAndRelease();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            buffers.releaseToPool();
        }
    }

    /** Serializes a document of records, maps, lists, strings and numbers. */
    public static byte[] bytes(Object document) {
        try {
            return MAPPER.writeValueAsBytes(document);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Parses exactly one JSON object.
     *
     * @throws RequestRejectedException if the bytes are anything else, or a field is repeated
     */
    public static JsonNode parseObject(byte[] bytes) {
        JsonNode tree;
        try {
            tree = OBJECT_READER.readTree(bytes);
        } catch (IOException e) {
            throw notJson(e);
        }
        if (!tree.isObject()) {
            throw RequestRejectedException.badRequest("the body must be a JSON object");
        }
        return tree;
    }

    /** Rejects a body that has any other field. */
    public static void requireOnlyFields(JsonNode body, List<String> allowed) {
        for (Map.Entry<String, JsonNode> field : body.properties()) {
            if (!allowed.contains(field.getKey())) {
                throw RequestRejectedException.badRequest(
                        "the body has '" + field.getKey() + "', but may have only " + allowed);
            }
        }
    }

    /** Returns a field that must be a string, not blank and without control characters. */
    public static String printableText(JsonNode body, String name, int maxLength) {
        String text = Objects.requireNonNullElse(body.path(name).textValue(), "");
        if (text.isBlank()
                || text.length() > maxLength
                || text.chars().anyMatch(Character::isISOControl)
                || !StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
            throw invalidField(
                    name,
                    body.get(name),
                    "a string of 1 to " + maxLength + " characters without control characters");
        }
        return text;
    }

    /** The rejection of a field's value. */
    public static RequestRejectedException invalidField(
            String name, @Nullable JsonNode value, String allowed) {
        return RequestRejectedException.badRequest(
                name + " is " + value + ", but must be " + allowed);
    }

    /** The spelling of an enum constant in documents, such as {@code hand-over}. */
    public static String enumLabel(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** The rejection of a body that cannot be parsed. */
    public static RequestRejectedException notJson(IOException e) {
        return RequestRejectedException.badRequest("the body is not JSON: " + reason(e));
    }

    /** The parser's error message, without Jackson's internals. */
    public static String reason(IOException e) {
        String message =
                e instanceof JsonProcessingException json
                        ? json.getOriginalMessage()
                        : "invalid encoding";
        return PARSER_ADVICE
                .matcher(SOURCE_LOCATION.matcher(message).replaceAll("$1"))
                .replaceAll("");
    }

    /**
     * Whether the text is exactly one JSON value (RFC 8259), within the parser's bounds of depth
     * and number length.
     */
    public static boolean isValidJson(String text) {
        try (JsonParser parser = FACTORY.createParser(text)) {
            return isOneValue(parser);
        } catch (IOException e) {
            return false;
        }
    }

    /** Like {@link #isValidJson}, but faster, for text whose bytes are all ASCII. */
    public static boolean isValidAsciiJson(byte[] text) {
        // The parser would take such a start for UTF-16 or UTF-32.
        if (text.length > 1 && (text[0] == 0 || text[1] == 0)) {
            return false;
        }
        try (JsonParser parser = FACTORY.createParser(text)) {
            return isOneValue(parser);
        } catch (IOException e) {
            return false;
        }
    }

    private static boolean isOneValue(JsonParser parser) throws IOException {
        if (parser.nextToken() == null) {
            return false;
        }
        parser.skipChildren();
        return parser.nextToken() == null;
    }
}
