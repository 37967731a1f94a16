package coterie.http.edge;

import coterie.http.protocol.Json;
import coterie.ring.Key;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Finds the first bucket or table that a JSON body names. A body is parsed only after admission,
 * but its bucket decides the queue in which it waits.
 */
final class FirstBucket {

    /** Bounds the time on the event loop. */
    private static final int MAX_BYTES = 16 << 10;

    private static final Pattern TABLE_NAME = Pattern.compile("[\\w.-]{3,255}");

    private FirstBucket() {}

    /** Returns an empty name if the start of the body has no valid one. */
    static String of(byte[] body) {
        try (JsonParser json = Json.parser(body, 0, Math.min(body.length, MAX_BYTES))) {
            for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
                String name = token == JsonToken.PROPERTY_NAME ? nameIn(json) : null;
                if (name != null) {
                    return isValid(name) ? name : "";
                }
            }
        } catch (JacksonException _) {
            // The body is malformed or was cut off here. The real parser will judge it.
        }
        return "";
    }

    /** Enters only the fields that hold requests, because a user's value may have any field. */
    private static @Nullable String nameIn(JsonParser json) {
        return switch (json.currentName()) {
            case "bucket", "TableName" -> json.nextStringValue();
            case "RequestItems" -> json.nextToken().isStructStart() ? json.nextName() : null;
            case "requests", "TransactItems", "Get", "Put", "Update", "Delete", "ConditionCheck" ->
                    null;
            default -> {
                json.nextToken();
                json.skipChildren();
                yield null;
            }
        };
    }

    private static boolean isValid(String name) {
        return Key.isClientBucket(name) || TABLE_NAME.matcher(name).matches();
    }
}
