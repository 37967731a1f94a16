package coterie.http.edge;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import coterie.http.protocol.Json;
import coterie.ring.Key;
import java.io.IOException;
import java.util.regex.Pattern;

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
                String name =
                        switch (token == JsonToken.FIELD_NAME ? json.currentName() : "") {
                            case "bucket", "TableName" -> json.nextTextValue();
                            case "RequestItems" ->
                                    json.nextToken().isStructStart() ? json.nextFieldName() : null;
                            default -> null;
                        };
                if (name != null) {
                    return isValid(name) ? name : "";
                }
            }
        } catch (IOException _) {
            // The body is malformed or was cut off here. The real parser will judge it.
        }
        return "";
    }

    private static boolean isValid(String name) {
        return Key.isClientBucket(name) || TABLE_NAME.matcher(name).matches();
    }
}
