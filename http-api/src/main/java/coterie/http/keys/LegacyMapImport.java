package coterie.http.keys;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import coterie.http.edge.Json;
import coterie.replication.strong.register.RequestId;
import java.io.IOException;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the map updates of 0.4.0's imports and restores. Those commands force an update only
 * after a conflict, so a bucket's ttl would make their permanent maps expire. Their request id is a
 * hash of the exported map, which tells them from the updates of any other client.
 */
final class LegacyMapImport {

    /** 64 bits in base 36. */
    private static final int MAX_ID_LENGTH = 13;

    private static final Map<String, String> SECTION_BY_OPERATION =
            Map.ofEntries(
                    Map.entry("increment", "counters"),
                    Map.entry("add", "sets"),
                    Map.entry("assign", "registers"),
                    Map.entry("enable", "flags"));

    private LegacyMapImport() {}

    /**
     * @param update a valid update
     * @param context the request's context token, which is hashed only if a map is replaced
     */
    static boolean matches(byte[] update, @Nullable String requestId, @Nullable String context) {
        if (requestId == null || requestId.length() > MAX_ID_LENGTH) {
            return false;
        }
        byte[] map = exportedMap(update);
        return requestId.equals(idOf(map, null))
                || (context != null && requestId.equals(idOf(map, context)));
    }

    private static String idOf(byte[] map, @Nullable String context) {
        return Long.toUnsignedString(
                RequestId.hash("0 " + context, map).getLong(), Character.MAX_RADIX);
    }

    private static byte[] exportedMap(byte[] update) {
        StringJoiner map = new StringJoiner(",", "{", "}");
        try (JsonParser parser = Json.FACTORY.createParser(update)) {
            parser.nextToken();
            // The parser has byte offsets only for UTF-8.
            while (parser.nextToken() == JsonToken.FIELD_NAME
                    && parser.currentLocation().getByteOffset() >= 0) {
                String section = SECTION_BY_OPERATION.get(parser.currentName());
                parser.nextToken();
                String fields = new String(EmbeddedValue.readJson(parser, update, false), UTF_8);
                if (section != null && !fields.equals("{}")) {
                    map.add('"' + section + "\":" + fields);
                }
            }
        } catch (IOException e) {
            throw Json.notJson(e);
        }
        return map.toString().getBytes(UTF_8);
    }
}
