package coterie.http.keys.body;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.register.RequestId;
import coterie.cluster.transport.PeerSettings;
import coterie.http.edge.BodyReader;
import coterie.http.edge.Expiry;
import coterie.http.protocol.Json;
import coterie.http.protocol.RequestRejectedException;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Parses all values of a key, which a restore or an import stores at once. */
public final class RestoreBody {

    private static final List<String> FIELDS =
            List.of("contentType", "base64", "map", "delete", "expiresAt", "ttl");

    /** The space in a message for a value's dot, times and lengths. */
    private static final int VALUE_OVERHEAD_BYTES = 40;

    /** The space in a message for the key and the context. */
    private static final int RECORD_OVERHEAD_BYTES = 32 << 10;

    private final List<Value> values = new ArrayList<>();
    private final int maxBytes;
    private final ToLongFunction<Expiry> expiresAt;
    private long bytes;
    private boolean hasMap;
    private long mapExpiresAtMillis = Value.NEVER;

    private RestoreBody(int maxBytes, ToLongFunction<Expiry> expiresAt) {
        this.expiresAt = expiresAt;
        this.maxBytes = maxBytes;
    }

    /** The size of the largest record that nodes can send to each other. */
    static int maxRecordBytes(int maxValueBytes) {
        return PeerSettings.Limits.forMaxValueBytes(maxValueBytes).frameBytes()
                - RECORD_OVERHEAD_BYTES;
    }

    /** Allows for Base64. */
    public static int maxBodyBytes(int maxValueBytes) {
        return (int) Math.min(1 << 30, 2L * maxRecordBytes(maxValueBytes));
    }

    /**
     * Parses a record that is to be restored.
     *
     * @throws RequestRejectedException naming what is wrong
     */
    public static KeyWrite.Restore parse(
            byte[] json, int maxValueBytes, ToLongFunction<Expiry> expiresAt) {
        RestoreBody body = new RestoreBody(maxRecordBytes(maxValueBytes), expiresAt);
        try (JsonParser parser = Json.parser(json)) {
            boolean isArray = parser.nextToken() == JsonToken.START_ARRAY;
            for (int index = 0; isArray && parser.nextToken() != JsonToken.END_ARRAY; index++) {
                body.read(KeyEntry.read("value " + index, FIELDS, parser, json));
            }
            if (body.values.isEmpty() || parser.nextToken() != null) {
                throw RequestRejectedException.badRequest(
                        "the body must be one JSON array with at least one value");
            }
        } catch (JacksonException e) {
            throw Json.notJson(e);
        }
        return new KeyWrite.Restore(body.values, body.mapExpiresAtMillis);
    }

    private void read(KeyEntry entry) {
        if (Stream.of("base64", "map", "delete")
                        .filter(name -> entry.optional(name) != null)
                        .count()
                != 1) {
            throw entry.invalid("must have exactly one of base64, map and delete");
        }
        if (entry.expiry().equals(Expiry.KEEP)) {
            throw entry.invalid("ttl", "keep", "a duration or none");
        }
        long expiresAtMillis = expiresAt.applyAsLong(entry.expiry());
        if (entry.optional("delete") != null) {
            add(Tombstone.TOMBSTONE);
        } else if (entry.optional("base64") != null) {
            String type = ContentReader.requireStorableType(entry.required("contentType"));
            add(new Content(type, decode(entry, "base64"), expiresAtMillis).compressed());
        } else if (hasMap) {
            throw entry.invalid("is a second map, but a key has at most one");
        } else {
            hasMap = true;
            mapExpiresAtMillis = expiresAtMillis;
            byte[] map = decode(entry, "map");
            String id =
                    Long.toUnsignedString(
                            RequestId.hash("restore", map).getLong(), Character.MAX_RADIX);
            MapUpdateBody.parseMap(map, id).forEach(field -> add(field.toContent()));
        }
    }

    private static byte[] decode(KeyEntry entry, String field) {
        try {
            return Base64.getDecoder().decode(entry.required(field));
        } catch (IllegalArgumentException _) {
            throw entry.invalid(field, entry.required(field), "Base64");
        }
    }

    private void add(Value value) {
        values.add(value);
        bytes +=
                VALUE_OVERHEAD_BYTES
                        + value.sizeBytes()
                        + (value instanceof Content content
                                ? content.contentType().getBytes(UTF_8).length
                                : 0);
        if (bytes > maxBytes) {
            throw new RequestRejectedException(
                    BodyReader.tooLarge("the key's record", "record", maxBytes));
        }
    }
}
