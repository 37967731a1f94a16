package coterie.cli.records;

import coterie.cli.api.ProblemException;
import coterie.http.keys.body.EmbeddedValue;
import coterie.http.keys.body.ObjectDocument;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;

/**
 * Converts object documents (the API's JSON form of a key and its siblings) to single lines, and
 * parses their values back byte for byte.
 *
 * <p>The API embeds a JSON value verbatim, including the whitespace and line breaks in and around
 * it. A line cannot contain line breaks, and a JSON parser may drop whitespace. Such a value is
 * therefore written as {@code base64}, so that an import restores the exported bytes.
 */
public final class ExportLine {

    /** Lifts Jackson's default limits, so that any stored value can be parsed. */
    private static final JsonFactory FACTORY =
            JsonFactory.builder()
                    .streamReadConstraints(
                            StreamReadConstraints.builder()
                                    .maxStringLength(Integer.MAX_VALUE)
                                    .maxNumberLength(Integer.MAX_VALUE)
                                    .maxNameLength(Integer.MAX_VALUE)
                                    .maxNestingDepth(Integer.MAX_VALUE)
                                    .build())
                    .build();

    private static final byte[] JSON_FIELD_PREFIX = "\"json\":".getBytes(StandardCharsets.US_ASCII);

    /** Bounds the recursion that follows the path of a field. */
    private static final int MAX_PATH_DEPTH = 100;

    private ExportLine() {}

    public static JsonParser parser(byte[] json) {
        return FACTORY.createParser(ObjectReadContext.empty(), json);
    }

    static JsonParser parser(InputStream json) {
        return FACTORY.createParser(ObjectReadContext.empty(), json);
    }

    static JsonGenerator generator(OutputStream out) {
        return FACTORY.createGenerator(ObjectWriteContext.empty(), out);
    }

    /**
     * A sibling to import. Its bytes are null for a tombstone.
     *
     * @param writtenAt the write time in ISO 8601, which sorts chronologically; empty if unknown
     * @param expiry a time in ISO 8601, {@link #NEVER}, or empty for the bucket's default
     * @param isPlain whether it is known to be no map, whatever its content type
     */
    @SuppressWarnings("ArrayRecordComponent") // equals is never called
    public record ImportValue(
            String contentType,
            byte @Nullable [] bytes,
            String writtenAt,
            String expiry,
            boolean isPlain) {
        /** The time to live of a value that does not expire. */
        static final String NEVER = "none";

        public ImportValue(
                String contentType, byte @Nullable [] bytes, String writtenAt, String expiry) {
            this(contentType, bytes, writtenAt, expiry, false);
        }

        public boolean expires() {
            return !expiry.isEmpty() && !expiry.equals(NEVER);
        }

        public boolean hasExpired() {
            try {
                return expires()
                        && OffsetDateTime.parse(expiry).toInstant().isBefore(Instant.now());
            } catch (DateTimeParseException _) {
                return false; // The node validates it.
            }
        }

        /**
         * Whether writing the other value would leave this stored one as it is.
         *
         * @param bucketHasTtl whether the bucket has a default time to live, which each write
         *     renews
         */
        public boolean isUnchangedByWriting(ImportValue other, BooleanSupplier bucketHasTtl) {
            return Arrays.equals(bytes, other.bytes)
                    && (bytes == null
                            || (contentType.equals(other.contentType)
                                    && (other.expiry.isEmpty()
                                            ? !expires() && !bucketHasTtl.getAsBoolean()
                                            : expiry.equals(other.expiry))));
        }
    }

    /**
     * A parsed object document: the API's JSON representation of a key and its siblings.
     *
     * @param key the percent-encoded key, or null if absent
     * @param isStrong whether it has a version, as only strong keys do
     */
    public record Document(@Nullable String key, List<ImportValue> siblings, boolean isStrong) {}

    /** Returns the percent-encoded key of an object document. */
    public static String keyOf(byte[] document) {
        try (JsonParser parser = parser(document)) {
            parser.nextToken();
            while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
                parser.nextToken();
                if (parser.currentName().equals("key")) {
                    return parser.getString();
                }
                parser.skipChildren();
            }
            throw ProblemException.badResponse("the response is not an object document", null);
        } catch (JacksonException e) {
            throw ProblemException.badResponse("the response is not an object document", e);
        }
    }

    /** Converts an object document to a single line. */
    public static byte[] fromDocument(byte[] document) {
        ByteArrayOutputStream line = new ByteArrayOutputStream(document.length);
        int copied = 0;
        try (JsonParser parser = parser(document)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                if (token == JsonToken.PROPERTY_NAME
                        && depth(parser) == 3
                        && parser.currentName().equals("json")) {
                    int from = (int) parser.currentTokenLocation().getByteOffset();
                    parser.nextToken();
                    parser.skipChildren();
                    parser.nextToken();
                    int to = (int) parser.currentTokenLocation().getByteOffset();
                    byte[] value =
                            Arrays.copyOfRange(document, from + JSON_FIELD_PREFIX.length, to);
                    if (!ObjectDocument.canEmbedInOneLine(value)) {
                        line.write(document, copied, from - copied);
                        line.writeBytes("\"base64\":\"".getBytes(StandardCharsets.US_ASCII));
                        line.writeBytes(Base64.getEncoder().encode(value));
                        line.write('"');
                        copied = to;
                    }
                }
            }
        } catch (JacksonException e) {
            throw ProblemException.badResponse("the response is not an object document", e);
        }
        if (copied == 0) {
            return document;
        }
        line.write(document, copied, document.length - copied);
        return line.toByteArray();
    }

    private static int depth(JsonParser parser) {
        return parser.streamReadContext().getNestingDepth();
    }

    private static boolean isOneLine(byte[] value) {
        for (byte b : value) {
            if (b == '\n' || b == '\r') {
                return false;
            }
        }
        return true;
    }

    /**
     * Parses an object document.
     *
     * @param keepsWhitespace whether whitespace around a JSON value belongs to it, as in the API's
     *     responses
     * @return null if the JSON object has no siblings field
     * @throws IOException if the bytes are not a JSON object
     */
    public static @Nullable Document read(byte[] document, boolean keepsWhitespace)
            throws IOException {
        String key = null;
        List<ImportValue> siblings = null;
        boolean isStrong = false;
        try (JsonParser parser = parser(document)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new IOException("this is not a JSON object");
            }
            while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
                String name = parser.currentName();
                JsonToken value = parser.nextToken();
                if (name.equals("key") && value == JsonToken.VALUE_STRING) {
                    key = parser.getString();
                } else if (name.equals("version") && value == JsonToken.VALUE_STRING) {
                    isStrong = true;
                } else if (name.equals("siblings") && value == JsonToken.START_ARRAY) {
                    siblings = siblings(parser, document, keepsWhitespace);
                } else {
                    parser.skipChildren();
                }
            }
            if (parser.nextToken() != null) {
                throw new IOException("unexpected text follows the JSON object");
            }
        } catch (JacksonException e) {
            throw new IOException(e.getMessage(), e);
        }
        return siblings == null ? null : new Document(key, siblings, isStrong);
    }

    private static List<ImportValue> siblings(
            JsonParser parser, byte[] document, boolean keepsWhitespace) throws IOException {
        List<ImportValue> siblings = new ArrayList<>();
        while (parser.nextToken() == JsonToken.START_OBJECT) {
            siblings.add(sibling(parser, document, keepsWhitespace));
        }
        if (parser.currentToken() != JsonToken.END_ARRAY) {
            throw new IOException("has a sibling that is not a JSON object");
        }
        return siblings;
    }

    private static ImportValue sibling(JsonParser parser, byte[] document, boolean keepsWhitespace)
            throws IOException {
        String contentType = "application/octet-stream";
        String writtenAt = "";
        String expiry = ImportValue.NEVER;
        byte[] bytes = null;
        String text = null;
        boolean deleted = false;
        boolean isPlain = false;
        while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
            String name = parser.currentName();
            JsonToken value = parser.nextToken();
            switch (name) {
                case "contentType" -> contentType = parser.getString();
                case "writtenAt" -> writtenAt = parser.getString();
                case "expiresAt" -> expiry = parser.getString();
                case "deleted" -> deleted = value == JsonToken.VALUE_TRUE;
                case "plain" -> isPlain = value == JsonToken.VALUE_TRUE;
                case "text" -> text = parser.getString();
                case "base64" -> bytes = base64(parser);
                case "json" -> bytes = EmbeddedValue.readJson(parser, document, keepsWhitespace);
                default -> parser.skipChildren();
            }
        }
        if (text != null) {
            bytes = EmbeddedValue.encodeText(text, contentType);
        }
        if (bytes == null && !deleted) {
            throw new IOException("a sibling has none of json, text, base64 and deleted");
        }
        return new ImportValue(contentType, deleted ? null : bytes, writtenAt, expiry, isPlain);
    }

    private static byte[] base64(JsonParser parser) throws IOException {
        try {
            return parser.getBinaryValue();
        } catch (JacksonException e) {
            throw new IOException("has a field base64 that is not valid Base64", e);
        }
    }

    /**
     * Returns a field as text, or null unless it is a string, number or boolean.
     *
     * @param path the field's name, or a dot-separated path to a nested field
     */
    public static @Nullable String field(byte[] object, String path) {
        Field field = findField(object, path);
        return field != null
                        && field.token().isScalarValue()
                        && field.token() != JsonToken.VALUE_NULL
                ? field.text()
                : null;
    }

    /** The first token of a field's value, and that token's text. */
    public record Field(JsonToken token, String text) {}

    /** Like {@link #field}, but returns null only if there is no such field. */
    public static @Nullable Field findField(byte[] object, String path) {
        try (JsonParser parser = parser(object)) {
            parser.nextToken();
            return findField(parser, path);
        }
    }

    private static @Nullable Field findField(JsonParser parser, String path) {
        Field directMatch = null;
        Field nestedMatch = null;
        while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
            String name = parser.currentName();
            JsonToken value = parser.nextToken();
            if (name.equals(path)) {
                directMatch = new Field(value, parser.getString());
            } else if (value == JsonToken.START_OBJECT && path.startsWith(name + ".")) {
                if (depth(parser) > MAX_PATH_DEPTH) {
                    throw new ProblemException(
                            "bad-line: a field's path has more than " + MAX_PATH_DEPTH + " levels");
                }
                nestedMatch = findField(parser, path.substring(name.length() + 1));
            }
            parser.skipChildren();
        }
        return directMatch == null
                        || (directMatch.token() == JsonToken.VALUE_NULL && nestedMatch != null)
                ? nestedMatch
                : directMatch;
    }

    /**
     * Removes the whitespace outside strings from multi-line JSON. A single line is returned
     * unchanged.
     */
    public static byte[] minify(byte[] json) {
        if (isOneLine(json)) {
            return json;
        }
        byte[] compact = new byte[json.length];
        int length = 0;
        boolean isInString = false;
        boolean isEscaped = false;
        for (byte next : json) {
            isInString ^= next == '"' && !isEscaped;
            isEscaped = next == '\\' && !isEscaped;
            if (isInString || next > ' ' || next < 0) {
                compact[length++] = next;
            }
        }
        return Arrays.copyOf(compact, length);
    }
}
