package coterie.http.protocol;

import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.ErrorReportConfiguration;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.BufferRecycler;
import tools.jackson.core.util.ByteArrayBuilder;
import tools.jackson.core.util.JsonRecyclerPools;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.json.JsonMapper;

/** Serializes small JSON documents, and parses and validates JSON text. */
public final class Json {

    public static final String CONTENT_TYPE = "application/json";

    private static final int MAX_VALUE_DEPTH = 1_000;

    /** Registers are stored as this factory writes them, so it escapes text as Jackson 2 did. */
    private static final JsonFactory FACTORY =
            JsonFactory.builderWithJackson2Defaults()
                    .recyclerPool(JsonRecyclerPools.threadLocalPool())
                    .streamReadConstraints(
                            StreamReadConstraints.builder()
                                    .maxNestingDepth(MAX_VALUE_DEPTH)
                                    .maxStringLength(Integer.MAX_VALUE)
                                    .build())
                    .streamWriteConstraints(
                            StreamWriteConstraints.builder()
                                    .maxNestingDepth(MAX_VALUE_DEPTH)
                                    .build())
                    .rootValueSeparator("")
                    // Without a source, messages have no line and column.
                    .enable(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION)
                    .errorReportConfiguration(
                            ErrorReportConfiguration.builder().maxRawContentLength(0).build())
                    .build();

    private static final JsonMapper MAPPER =
            JsonMapper.builder(FACTORY).configureForJackson2().build();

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
                    .with(StreamReadFeature.STRICT_DUPLICATE_DETECTION);

    /** Matches the location in Jackson's error messages, which also describes the source. */
    private static final Pattern SOURCE_LOCATION =
            Pattern.compile("\\[Source: .*?; (line: [^\\]]*)]");

    /** The parser's references to its own settings and classes, which no client can change. */
    private static final Pattern PARSER_ADVICE =
            Pattern.compile(
                    "(: enable `| \\(consider enabling `| \\(not recognized as one| \\(bound as `).*"
                            + "|: hexadecimal.*|, from `StreamReadConstraints[^`]*`| \\(`JsonToken[^)]*\\)");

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

    public static JsonParser parser(byte[] json) {
        return parser(json, 0, json.length);
    }

    public static JsonParser parser(byte[] json, int offset, int length) {
        return FACTORY.createParser(ObjectReadContext.empty(), json, offset, length);
    }

    /** Returns a generator that puts nothing between consecutive documents. */
    public static JsonGenerator generator(OutputStream out) {
        return FACTORY.createGenerator(ObjectWriteContext.empty(), out);
    }

    /** Serializes a document in Jackson's buffers, as {@link #bytes} does. */
    public static byte[] write(Consumer<JsonGenerator> writer) {
        BufferRecycler buffers = FACTORY._getBufferRecycler();
        try (ByteArrayBuilder bytes = new ByteArrayBuilder(buffers)) {
            try (JsonGenerator json = generator(bytes)) {
                writer.accept(json);
            }
            return bytes.getClearAndRelease();
        } finally {
            buffers.releaseToPool();
        }
    }

    /** Serializes a document of records, maps, lists, strings and numbers. */
    public static byte[] bytes(Object document) {
        return MAPPER.writeValueAsBytes(document);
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
        } catch (JacksonException e) {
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
        String text = body.path(name).stringValue("");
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
    public static RequestRejectedException notJson(JacksonException e) {
        return RequestRejectedException.badRequest("the body is not JSON: " + reason(e));
    }

    /** The parser's error message, without Jackson's internals. */
    public static String reason(JacksonException e) {
        String message =
                e instanceof JacksonIOException ? "invalid encoding" : e.getOriginalMessage();
        return PARSER_ADVICE
                .matcher(SOURCE_LOCATION.matcher(message).replaceAll("$1"))
                .replaceAll("");
    }

    /**
     * Whether the text is exactly one JSON value (RFC 8259), within the parser's bounds of depth
     * and number length.
     */
    public static boolean isValidJson(String text) {
        try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), text)) {
            return isOneValue(parser);
        } catch (JacksonException e) {
            return false;
        }
    }

    /** Like {@link #isValidJson}, but faster, for text whose bytes are all ASCII. */
    public static boolean isValidAsciiJson(byte[] text) {
        // The parser would take such a start for UTF-16 or UTF-32.
        if (text.length > 1 && (text[0] == 0 || text[1] == 0)) {
            return false;
        }
        try (JsonParser parser = parser(text)) {
            return isOneValue(parser);
        } catch (JacksonException e) {
            return false;
        }
    }

    private static boolean isOneValue(JsonParser parser) {
        if (parser.nextToken() == null) {
            return false;
        }
        parser.skipChildren();
        return parser.nextToken() == null;
    }
}
