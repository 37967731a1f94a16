package coterie.http.keys.body;

import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.http.protocol.Json;
import coterie.http.protocol.PercentEncoding;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * Serializes all siblings of a key as one JSON document. The single value of a strong key uses the
 * same format.
 *
 * <p>A JSON value is embedded verbatim, so that no number loses precision in a conversion to
 * floating point.
 */
public final class ObjectDocument {

    public static final String CONTENT_TYPE = "application/vnd.coterie.object+json";

    private static final int ENTRY_OVERHEAD_BYTES = 256;

    private static final int MIN_CHECKED_TEXT_BYTES = 4 << 10;

    private ObjectDocument() {}

    /** Estimates the memory of a key's state, and thereby the work of serializing it. */
    public static long weightBytes(
            Key key, ReadOutcome.@Nullable Read read, StrongOutcome.@Nullable Found found) {
        return ENTRY_OVERHEAD_BYTES
                + key.bytes().length
                + (read == null ? 0 : read.siblings().heapBytes())
                + (found == null ? 0 : found.content().heapBytes());
    }

    /**
     * The document of an ordinary key.
     *
     * @param token the opaque context
     */
    public static byte[] toJson(Key key, String token, Siblings stored) {
        return toJson(key, token, stored, MapDocument.clientView(stored));
    }

    /**
     * Renders a key with its context and siblings.
     *
     * @param siblings the client's view of the stored ones
     */
    public static byte[] toJson(Key key, String token, Siblings stored, Siblings siblings) {
        return Json.write(json -> {
            startKeyObject(key, json);
            json.writeStringProperty("context", token);
            writeSiblings(stored, siblings, false, json);
            json.writeEndObject();
        });
    }

    /** The document of a strong key, with the version of its value. */
    public static byte[] toJson(Key key, String version, Content content) {
        return Json.write(json -> {
            startKeyObject(key, json);
            json.writeStringProperty("version", version);
            json.writeArrayPropertyStart("siblings");
            json.writeStartObject();
            json.writeStringProperty("contentType", content.contentType());
            writeValue(content, false, json);
            json.writeEndObject();
            json.writeEndArray();
            json.writeEndObject();
        });
    }

    /** A snapshot: the keys in this order, each with its version and value if it has one. */
    public static byte[] toJson(List<Key> keys, Map<Key, StrongOutcome.Found> values) {
        return Json.write(json -> {
            json.writeStartObject();
            json.writeArrayPropertyStart("keys");
            for (Key key : keys) {
                startKeyObject(key, json);
                writeState(key, null, values.get(key), false, json);
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writeEndObject();
        });
    }

    /** An event of a change feed, on one line. */
    static byte[] toJson(FeedOutcome.Event event) {
        return Json.write(json -> {
            startKeyObject(event.key(), json);
            if (event.isDeleted()) {
                json.writeBooleanProperty("deleted", true);
            } else {
                writeState(event.key(), event.ordinaryValue(), event.strongValue(), true, json);
            }
            json.writeEndObject();
        });
    }

    /** A page of a range read. */
    public static byte[] toJson(RangeOutcome.Page page) {
        return Json.write(json -> {
            json.writeStartObject();
            json.writeArrayPropertyStart("keys");
            for (RangeOutcome.Entry entry : page.entries()) {
                startKeyObject(entry.key(), json);
                writeState(entry.key(), entry.ordinaryValue(), entry.strongValue(), false, json);
                json.writeEndObject();
            }
            json.writeEndArray();
            byte[] next = page.next();
            if (next != null) {
                json.writeStringProperty("next", PercentEncoding.encode(next));
            }
            if (page.coverage().isPartial()) {
                json.writeBooleanProperty("partial", true);
            }
            if (!page.coverage().missingReplicas().isEmpty()) {
                json.writeArrayPropertyStart("missingReplicas");
                for (NodeId node : page.coverage().missingReplicas()) {
                    json.writeString(node.value());
                }
                json.writeEndArray();
            }
            if (!page.coverage().missingRegions().isEmpty()) {
                json.writeArrayPropertyStart("missingRegions");
                for (String region : page.coverage().missingRegions()) {
                    json.writeString(region);
                }
                json.writeEndArray();
            }
            json.writeEndObject();
        });
    }

    private static void writeState(
            Key key,
            ReadOutcome.@Nullable Read read,
            StrongOutcome.@Nullable Found found,
            boolean isOneLine,
            JsonGenerator json) {
        if (read != null) {
            json.writeStringProperty("context", ContextTokens.encode(key, read));
            writeSiblings(read.siblings(), isOneLine, json);
        } else if (found != null) {
            json.writeStringProperty("version", found.version().toString());
            json.writeStringProperty("contentType", found.content().contentType());
            writeValue(found.content(), isOneLine, json);
        }
    }

    private static void writeExpiry(Value value, JsonGenerator json) {
        if (value.hasExpiry()) {
            json.writeStringProperty("expiresAt", Json.formatTime(value.expiresAtMillis()));
        }
    }

    private static void startKeyObject(Key key, JsonGenerator json) {
        json.writeStartObject();
        writeKey(key, json);
    }

    public static void writeKey(Key key, JsonGenerator json) {
        json.writeStringProperty("bucket", key.bucket());
        json.writeStringProperty("key", PercentEncoding.encode(key.bytes()));
    }

    /**
     * Writes the siblings that a client may see.
     *
     * @param isOneLine whether the output must be a single line; a JSON value that fails {@link
     *     #canEmbedInOneLine} is then written as Base64
     */
    public static void writeSiblings(Siblings stored, boolean isOneLine, JsonGenerator json) {
        writeSiblings(stored, MapDocument.clientView(stored), isOneLine, json);
    }

    private static void writeSiblings(
            Siblings stored, Siblings siblings, boolean isOneLine, JsonGenerator json) {
        json.writeArrayPropertyStart("siblings");
        for (Sibling sibling : siblings.values()) {
            write(sibling, stored, isOneLine, json);
        }
        json.writeEndArray();
    }

    /** Whether a JSON value has no line break, and no spaces around it that a reader would drop. */
    public static boolean canEmbedInOneLine(byte[] json) {
        for (byte b : json) {
            if (b == '\n' || b == '\r') {
                return false;
            }
        }
        return json.length > 0 && !isSpace(json[0]) && !isSpace(json[json.length - 1]);
    }

    private static boolean isSpace(byte b) {
        return b == ' ' || b == '\t';
    }

    private static void write(
            Sibling sibling, Siblings stored, boolean isOneLine, JsonGenerator json) {
        json.writeStartObject();
        json.writeStringProperty("dot", sibling.dot().toString());
        switch (sibling.value()) {
            case Tombstone _ -> json.writeBooleanProperty("deleted", true);
            case Content content -> json.writeStringProperty("contentType", content.contentType());
        }
        if (MapDocument.isLookalike(sibling, stored)) {
            json.writeBooleanProperty("plain", true);
        }
        json.writeStringProperty("writtenAt", Json.formatTime(sibling.writtenAtMillis()));
        if (sibling.value() instanceof Content content) {
            writeValue(content, isOneLine, json);
        } else {
            writeExpiry(sibling.value(), json);
        }
        json.writeEndObject();
    }

    /**
     * The value is the last field, so that a client can extract its exact bytes between the colon
     * and the closing brace.
     */
    private static void writeValue(Content content, boolean isOneLine, JsonGenerator json) {
        writeExpiry(content, json);
        MediaType type = MediaType.of(content.contentType());
        byte[] bytes = content.bytes();
        if (type.isJson() && (!isOneLine || canEmbedInOneLine(bytes)) && isValidJson(bytes)) {
            json.writeName("json");
            // The generator takes raw values only as text, which it would have to encode again.
            json.writeRawValue("");
            json.flush();
            try {
                ((OutputStream) json.streamWriteOutputTarget()).write(bytes);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return;
        }
        Charset charset = type.charset();
        boolean isText = type.isText() && !isFullOfControlCharacters(bytes, charset);
        if (isText && StandardCharsets.UTF_8.equals(charset) && isAscii(bytes)) {
            json.writeName("text");
            json.writeUTF8String(bytes, 0, content.sizeBytes());
            return;
        }
        String text =
                isText && charset != null && charset.canEncode() ? decode(bytes, charset) : null;
        if (text != null && Arrays.equals(text.getBytes(charset), bytes)) {
            json.writeStringProperty("text", text);
        } else {
            // Uses the JDK's vectorized Base64 encoder, which is faster than Jackson's.
            byte[] encoded = Base64.getEncoder().encode(bytes);
            json.writeName("base64");
            json.writeRawUTF8String(encoded, 0, encoded.length);
        }
    }

    private static boolean isValidJson(byte[] bytes) {
        if (isAscii(bytes)) {
            return Json.isValidAsciiJson(bytes);
        }
        String text = decode(bytes, StandardCharsets.UTF_8);
        return text != null && Json.isValidJson(text);
    }

    /** JSON needs six bytes for each, so a large document of such values would exhaust the heap. */
    private static boolean isFullOfControlCharacters(byte[] bytes, @Nullable Charset charset) {
        if (bytes.length < MIN_CHECKED_TEXT_BYTES || charset == null) {
            return false;
        }
        int controls = 0;
        for (byte next : bytes) {
            controls +=
                    next >= 0 && next < ' ' && next != '\n' && next != '\r' && next != '\t' ? 1 : 0;
        }
        // In UTF-16, every second byte of ordinary text is 0.
        int ordinary = charset.name().startsWith("UTF-16") ? bytes.length / 2 : 0;
        return controls > ordinary + bytes.length / 8;
    }

    private static boolean isAscii(byte[] bytes) {
        int bits = 0;
        for (byte next : bytes) {
            bits |= next;
        }
        return bits >= 0;
    }

    private static @Nullable String decode(byte[] bytes, Charset charset) {
        try {
            return charset.newDecoder()
                    .onMalformedInput(CodingErrorAction.REPORT)
                    .onUnmappableCharacter(CodingErrorAction.REPORT)
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            return null;
        }
    }
}
