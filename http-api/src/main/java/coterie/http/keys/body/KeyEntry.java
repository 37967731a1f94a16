package coterie.http.keys.body;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Increment;
import coterie.cluster.register.Version;
import coterie.http.edge.Expiry;
import coterie.http.edge.HeaderValues;
import coterie.http.protocol.Json;
import coterie.http.protocol.KeyPath;
import coterie.http.protocol.PercentEncoding;
import coterie.http.protocol.RequestRejectedException;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongBiFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Parses one entry of a transaction, a snapshot or a batch. Unknown fields are rejected, because a
 * misspelt condition would otherwise make the write unconditional.
 */
public final class KeyEntry {

    static final List<String> SNAPSHOT_FIELDS = List.of("bucket", "key");
    static final List<String> TRANSACTION_FIELDS =
            List.of(
                    "bucket",
                    "key",
                    "ifVersion",
                    "ifAbsent",
                    "json",
                    "text",
                    "base64",
                    "delete",
                    "increment",
                    "minimum",
                    "maximum",
                    "contentType",
                    "ttl",
                    "expiresAt");

    private static final List<String> VALUE_FIELDS = List.of("json", "text", "base64", "delete");

    private final String location;
    private final Map<String, String> fields = new HashMap<>();
    private byte[] json = {};
    private @Nullable ByteArrayOutputStream updateBuffer;

    private KeyEntry(String location) {
        this.location = location;
    }

    /**
     * Reads the fields of the entry at the parser's position.
     *
     * @param location identifies the entry in error messages
     * @throws RequestRejectedException if a field is unknown, repeated or of the wrong type
     */
    static KeyEntry read(String location, List<String> allowed, JsonParser parser, byte[] body) {
        return read(location, allowed, parser, body, 0);
    }

    /** Like the other {@code read}, for a parser that began at this offset of the body. */
    public static KeyEntry read(
            String location, List<String> allowed, JsonParser parser, byte[] body, int offset) {
        KeyEntry entry = new KeyEntry(location);
        if (parser.currentToken() != JsonToken.START_OBJECT) {
            throw entry.invalid(
                    "is "
                            + quote(parser.getString())
                            + ", but must be an object with "
                            + SNAPSHOT_FIELDS);
        }
        while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
            String name = parser.currentName();
            if (!allowed.contains(name) || entry.fields.containsKey(name)) {
                throw entry.invalid(
                        "has " + quote(name) + ", but may have only " + allowed + ", each once");
            }
            entry.fields.put(name, entry.readField(name, parser, body, offset));
        }
        return entry;
    }

    /** The entry as a part of a transaction. */
    Part toTransactionPart(ToLongBiFunction<Expiry, String> resolveExpiry) {
        Key key = strongKey();
        if (expiry().equals(Expiry.KEEP)) {
            throw invalid(
                    "ttl",
                    "keep",
                    "a duration or none; to keep an expiry, repeat the expiresAt of the version that was read");
        }
        byte[] increment = updateJson();
        if (increment != null) {
            if (value() != null) {
                throw invalid("has an increment, and so may have none of " + VALUE_FIELDS);
            }
            return new Part(
                    key,
                    condition(),
                    Increment.ZERO.expiringAt(resolveExpiry.applyAsLong(expiry(), key.bucket())),
                    expiry().originalText(),
                    0,
                    parseIncrement(increment));
        }
        return new Part(
                key,
                condition(),
                value(expiry -> resolveExpiry.applyAsLong(expiry, key.bucket())),
                expiry().originalText());
    }

    private Increment parseIncrement(byte[] fields) {
        try {
            return Increments.parse(fields);
        } catch (RequestRejectedException e) {
            throw invalid("is invalid: " + e.problem().detail());
        }
    }

    public Expiry expiry() {
        if (!fields.containsKey("ttl") && !fields.containsKey("expiresAt")) {
            return Expiry.BUCKET_DEFAULT;
        }
        return Expiry.parse(
                "ttl of " + location,
                fields.get("ttl"),
                "expiresAt of " + location,
                fields.get("expiresAt"));
    }

    /**
     * The new value with the expiry time that the function gives, or null if the entry has none.
     */
    public @Nullable Value value(ToLongFunction<Expiry> expiresAt) {
        Value value = value();
        Expiry expiry = expiry();
        if (value instanceof Content content) {
            return content.expiringAt(expiresAt.applyAsLong(expiry));
        }
        if (!expiry.equals(Expiry.BUCKET_DEFAULT)) {
            throw invalid("has an expiry, but none of json, text and base64");
        }
        return value;
    }

    /** The fields that update a map or a counter, as a JSON object, or null if there are none. */
    public byte @Nullable [] updateJson() {
        if (updateBuffer == null) {
            return null;
        }
        byte[] object = updateBuffer.toByteArray();
        object[object.length - 1] = '}';
        return object;
    }

    public @Nullable String optional(String name) {
        return fields.get(name);
    }

    public @Nullable Boolean overwrite() {
        return fields.containsKey("overwrite") ? Boolean.valueOf(fields.get("overwrite")) : null;
    }

    public String required(String name) {
        String text = fields.get(name);
        if (text == null) {
            throw invalid("lacks '" + name + "'");
        }
        return text;
    }

    private String readField(String name, JsonParser parser, byte[] body, int offset) {
        JsonToken token = parser.nextToken();
        if (MapUpdateBody.OPERATIONS.contains(name) || Increments.FIELDS.contains(name)) {
            if (updateBuffer == null) {
                updateBuffer = new ByteArrayOutputStream();
                updateBuffer.write('{');
            }
            updateBuffer.writeBytes(("\"" + name + "\":").getBytes(UTF_8));
            updateBuffer.writeBytes(EmbeddedValue.readJson(parser, body, offset, false));
            updateBuffer.write(',');
            return "";
        }
        if (name.equals("json")) {
            json = EmbeddedValue.readJson(parser, body, offset, false);
            return "";
        }
        if (name.equals("overwrite")) {
            if (!token.isBoolean()) {
                throw invalid(name, parser.getString(), "true or false");
            }
            return parser.getString();
        }
        boolean isFlag = name.equals("ifAbsent") || name.equals("delete");
        if (token != (isFlag ? JsonToken.VALUE_TRUE : JsonToken.VALUE_STRING)) {
            throw invalid(name, parser.getString(), isFlag ? "true or omitted" : "a JSON string");
        }
        return parser.getString();
    }

    private Key strongKey() {
        return key(
                ": the name of a bucket under /v1/strong, because only strong keys can take part",
                keyBytes());
    }

    /** A key that is too long is rejected with the same status as in a path. */
    public Key ordinaryKey() {
        byte[] bytes = keyBytes();
        if (bytes.length > Key.MAX_KEY_BYTES) {
            throw new RequestRejectedException(
                    KeyPath.tooLong(
                            "the key of " + location + ", with " + bytes.length + " bytes,",
                            Key.MAX_KEY_BYTES));
        }
        return key("", bytes);
    }

    private byte[] keyBytes() {
        var _ = required("bucket");
        String key = required("key");
        byte[] bytes = key.getBytes(UTF_8);
        if (!key.equals(new String(bytes, UTF_8))) {
            throw invalid("has a key with an unpaired surrogate");
        }
        return key.indexOf('%') < 0
                ? bytes
                : PercentEncoding.decodeText(bytes, "the key of " + location);
    }

    private Key key(String bucketAdvice, byte[] bytes) {
        String bucket = required("bucket");
        if (!Key.isClientBucket(bucket)) {
            throw invalid(
                    "bucket",
                    bucket,
                    "1 to "
                            + Key.MAX_BUCKET_LENGTH
                            + " of A-Za-z0-9._-, with @ allowed at the end"
                            + bucketAdvice);
        }
        if (bytes.length == 0 || bytes.length > Key.MAX_KEY_BYTES) {
            throw invalid(
                    "key",
                    required("key"),
                    "1 to " + Key.MAX_KEY_BYTES + " bytes, not " + bytes.length);
        }
        return Key.of(bucket, bytes);
    }

    private Condition condition() {
        String text = fields.get("ifVersion");
        boolean isAbsent = fields.containsKey("ifAbsent");
        if (text == null) {
            return isAbsent ? Condition.Absent.ABSENT : Condition.Always.ALWAYS;
        }
        if (isAbsent) {
            throw invalid("has both ifVersion and ifAbsent, but a key can have only one condition");
        }
        Version version = Version.parse(text);
        if (version == null) {
            throw invalid(
                    "ifVersion", text, "a version from a snapshot, or an ETag without its quotes");
        }
        return new Condition.Unchanged(version);
    }

    public @Nullable Value value() {
        List<String> presentFields = new ArrayList<>(1);
        for (String name : VALUE_FIELDS) {
            if (fields.containsKey(name)) {
                presentFields.add(name);
            }
        }
        if (presentFields.size() > 1) {
            throw invalid("has " + presentFields + ", but may have only one of " + VALUE_FIELDS);
        }
        if (presentFields.isEmpty() || presentFields.contains("delete")) {
            if (fields.containsKey("contentType")) {
                throw invalid("has a contentType, but none of json, text and base64");
            }
            return presentFields.isEmpty() ? null : Tombstone.TOMBSTONE;
        }
        String form = presentFields.getFirst();
        String text = fields.getOrDefault(form, "");
        try {
            return switch (form) {
                case "json" -> new Content(contentType(Json.CONTENT_TYPE), json);
                case "base64" ->
                        new Content(
                                contentType(ContentReader.DEFAULT_CONTENT_TYPE),
                                Base64.getDecoder().decode(text));
                default -> {
                    String type = contentType("text/plain; charset=utf-8");
                    yield new Content(type, EmbeddedValue.encodeText(text, type));
                }
            };
        } catch (IOException | IllegalArgumentException e) {
            throw invalid("has a " + form + " that cannot be stored: " + e.getMessage());
        }
    }

    /**
     * Allows only characters that are valid in a header, because a read returns the type as one.
     */
    private String contentType(String defaultType) {
        String type = fields.getOrDefault("contentType", defaultType).strip();
        int maxLength = ContentReader.MAX_CONTENT_TYPE_LENGTH;
        if (type.isEmpty()
                || type.length() > maxLength
                || type.chars().anyMatch(c -> c < ' ' || c > '~')) {
            throw invalid("contentType", type, "1 to " + maxLength + " printable ASCII characters");
        }
        return type;
    }

    static String quote(String text) {
        return "'" + HeaderValues.abbreviate(text) + "'";
    }

    public RequestRejectedException invalid(String name, String actual, String rule) {
        return invalid("has " + quote(actual) + " as " + name + ", which must be " + rule);
    }

    public RequestRejectedException invalid(String detail) {
        return RequestRejectedException.badRequest(location + " " + detail);
    }
}
