package coterie.http.edge;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import coterie.http.protocol.Json;
import coterie.ring.Key;
import java.io.IOException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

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
        try (JsonParser json =
                Json.FACTORY.createParser(body, 0, Math.min(body.length, MAX_BYTES))) {
            for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
                String name = token == JsonToken.FIELD_NAME ? nameIn(json) : null;
                if (name != null) {
                    return isValid(name) ? name : "";
                }
            }
        } catch (IOException _) {
            // The body is malformed or was cut off here. The real parser will judge it.
        }
        return "";
    }

    /** Enters only the fields that hold requests, because a user's value may have any field. */
    private static @Nullable String nameIn(JsonParser json) throws IOException {
        return switch (json.currentName()) {
            case "bucket", "TableName" -> json.nextTextValue();
            case "RequestItems" -> json.nextToken().isStructStart() ? json.nextFieldName() : null;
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
