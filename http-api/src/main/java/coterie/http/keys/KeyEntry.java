package coterie.http.keys;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import coterie.http.edge.Expiry;
import coterie.http.edge.Json;
import coterie.http.edge.KeyPath;
import coterie.http.edge.PercentEncoding;
import coterie.http.edge.RequestRejectedException;
import coterie.replication.api.TransactionRequest.Part;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.Version;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongBiFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Parses one entry of a transaction, a snapshot or a batch. Unknown fields are rejected, because a
 * misspelt condition would otherwise make the write unconditional.
 */
final class KeyEntry {

    static final List<String> OF_SNAPSHOT = List.of("bucket", "key");
    static final List<String> OF_TRANSACTION =
            List.of(
                    "bucket",
                    "key",
                    "ifVersion",
                    "ifAbsent",
                    "json",
                    "text",
                    "base64",
                    "delete",
                    "contentType",
                    "ttl",
                    "expiresAt");

    private static final List<String> VALUES = List.of("json", "text", "base64", "delete");

    /** So much of an offending text is repeated in a problem. */
    private static final int SHOWN_LENGTH = 80;

    private final String place;
    private final Map<String, String> members = new HashMap<>();
    private byte[] json = {};
    private @Nullable ByteArrayOutputStream update;

    private KeyEntry(String place) {
        this.place = place;
    }

    /**
     * Reads the fields of the entry at which the parser stands.
     *
     * @param place names the entry in problems
     * @throws RequestRejectedException if a field is unknown, repeated or of the wrong type
     */
    static KeyEntry read(String place, List<String> allowed, JsonParser parser, byte[] body)
            throws IOException {
        KeyEntry entry = new KeyEntry(place);
        if (parser.currentToken() != JsonToken.START_OBJECT) {
            throw entry.wrong(
                    "is "
                            + shown(parser.getText())
                            + ", but must be an object with "
                            + OF_SNAPSHOT);
        }
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String name = parser.currentName();
            if (!allowed.contains(name) || entry.members.containsKey(name)) {
                throw entry.wrong(
                        "has " + shown(name) + ", but may have only " + allowed + ", each once");
            }
            entry.members.put(name, entry.member(name, parser, body));
        }
        return entry;
    }

    /** The entry as a part of a transaction. */
    Part part(ToLongBiFunction<Expiry, String> expiries) {
        Key key = strongKey();
        return new Part(
                key,
                condition(),
                value(expiry -> expiries.applyAsLong(expiry, key.bucket())),
                expiry().asSent());
    }

    private Expiry expiry() {
        return Expiry.parse(
                "ttl of " + place,
                members.get("ttl"),
                "expiresAt of " + place,
                members.get("expiresAt"));
    }

    /**
     * The new value with the expiry time that the function gives, or null if the entry has none.
     */
    @Nullable Value value(ToLongFunction<Expiry> expiresAt) {
        Value value = value();
        Expiry expiry = expiry();
        if (value instanceof Content content) {
            return content.expiringAt(expiresAt.applyAsLong(expiry));
        }
        if (!expiry.equals(Expiry.OF_BUCKET)) {
            throw wrong("has an expiry, but none of json, text and base64");
        }
        return value;
    }

    /** The fields that update a map, as a JSON object, or null if there are none. */
    byte @Nullable [] update() {
        if (update == null) {
            return null;
        }
        byte[] object = update.toByteArray();
        object[object.length - 1] = '}';
        return object;
    }

    @Nullable String optional(String name) {
        return members.get(name);
    }

    String required(String name) {
        String text = members.get(name);
        if (text == null) {
            throw wrong("lacks '" + name + "'");
        }
        return text;
    }

    private String member(String name, JsonParser parser, byte[] body) throws IOException {
        JsonToken token = parser.nextToken();
        if (MapUpdateBody.MEMBERS.contains(name)) {
            if (update == null) {
                update = new ByteArrayOutputStream();
                update.write('{');
            }
            update.writeBytes(("\"" + name + "\":").getBytes(UTF_8));
            update.writeBytes(EmbeddedValue.json(parser, body, false));
            update.write(',');
            return "";
        }
        if (name.equals("json")) {
            json = EmbeddedValue.json(parser, body, false);
            return "";
        }
        boolean isFlag = name.equals("ifAbsent") || name.equals("delete");
        if (token != (isFlag ? JsonToken.VALUE_TRUE : JsonToken.VALUE_STRING)) {
            throw wrong(name, parser.getText(), isFlag ? "true or omitted" : "a JSON string");
        }
        return parser.getText();
    }

    private Key strongKey() {
        return key(
                ": the name of a bucket under /v1/strong, because only strong keys can take part",
                keyBytes());
    }

    /** A key that is too long is rejected with the same status as in a path. */
    Key ordinaryKey() {
        byte[] bytes = keyBytes();
        if (bytes.length > Key.MAX_KEY_BYTES) {
            throw new RequestRejectedException(
                    KeyPath.tooLong(
                            "the key of " + place + ", with " + bytes.length + " bytes,",
                            Key.MAX_KEY_BYTES));
        }
        return key("", bytes);
    }

    private byte[] keyBytes() {
        var _ = required("bucket");
        String key = required("key");
        if (!UTF_8.newEncoder().canEncode(key)) {
            throw wrong("has a key with an unpaired surrogate");
        }
        return PercentEncoding.decodeText(key.getBytes(UTF_8), "the key of " + place);
    }

    private Key key(String bucketAdvice, byte[] bytes) {
        String bucket = required("bucket");
        if (!Key.isBucket(bucket)) {
            throw wrong(
                    "bucket",
                    bucket,
                    "1 to "
                            + Key.MAX_BUCKET_LENGTH
                            + " of A-Za-z0-9._-, with @ allowed at the end"
                            + bucketAdvice);
        }
        if (bytes.length == 0 || bytes.length > Key.MAX_KEY_BYTES) {
            throw wrong(
                    "key",
                    required("key"),
                    "1 to " + Key.MAX_KEY_BYTES + " bytes, not " + bytes.length);
        }
        return Key.of(bucket, bytes);
    }

    private Condition condition() {
        String text = members.get("ifVersion");
        boolean isAbsent = members.containsKey("ifAbsent");
        if (text == null) {
            return isAbsent ? Condition.Absent.ABSENT : Condition.Always.ALWAYS;
        }
        if (isAbsent) {
            throw wrong("has both ifVersion and ifAbsent, but a key can have only one condition");
        }
        Version version = Version.parse(text);
        if (version == null) {
            throw wrong(
                    "ifVersion", text, "a version from a snapshot, or an ETag without its quotes");
        }
        return new Condition.Unchanged(version);
    }

    private @Nullable Value value() {
        List<String> given = VALUES.stream().filter(members::containsKey).toList();
        if (given.size() > 1) {
            throw wrong("has " + given + ", but may have only one of " + VALUES);
        }
        if (given.isEmpty() || given.contains("delete")) {
            if (members.containsKey("contentType")) {
                throw wrong("has a contentType, but none of json, text and base64");
            }
            return given.isEmpty() ? null : Tombstone.TOMBSTONE;
        }
        String form = given.getFirst();
        String text = members.getOrDefault(form, "");
        try {
            return switch (form) {
                case "json" -> new Content(type(Json.CONTENT_TYPE), json);
                case "base64" ->
                        new Content(
                                type(ContentReader.DEFAULT_CONTENT_TYPE),
                                Base64.getDecoder().decode(text));
                default -> {
                    String type = type("text/plain; charset=utf-8");
                    yield new Content(type, EmbeddedValue.encoded(text, type));
                }
            };
        } catch (IOException | IllegalArgumentException e) {
            throw wrong("has a " + form + " that cannot be stored: " + e.getMessage());
        }
    }

    /** A read sends the type as a header, so it has only what a header can carry. */
    private String type(String usual) {
        String type = members.getOrDefault("contentType", usual).strip();
        int most = ContentReader.MAX_CONTENT_TYPE_LENGTH;
        if (type.isEmpty()
                || type.length() > most
                || type.chars().anyMatch(c -> c < ' ' || c > '~')) {
            throw wrong("contentType", type, "1 to " + most + " printable ASCII characters");
        }
        return type;
    }

    static String shown(String text) {
        return "'"
                + (text.length() > SHOWN_LENGTH ? text.substring(0, SHOWN_LENGTH) + "…" : text)
                + "'";
    }

    RequestRejectedException wrong(String name, String given, String rule) {
        return wrong("has " + shown(given) + " as " + name + ", which must be " + rule);
    }

    RequestRejectedException wrong(String what) {
        return RequestRejectedException.badRequest(place + " " + what);
    }
}
