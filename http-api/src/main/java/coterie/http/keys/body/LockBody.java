package coterie.http.keys.body;

import coterie.features.strong.lock.LockName;
import coterie.features.strong.lock.LockRequest.Acquire;
import coterie.http.protocol.Json;
import coterie.http.protocol.RequestRejectedException;
import coterie.text.Quantities;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.StringNode;

/** Parses the body of a lock request. */
public final class LockBody {

    private static final JsonNode DEFAULT_TTL = StringNode.valueOf("10s");
    private static final JsonNode NO_WAIT = StringNode.valueOf("0s");

    private LockBody() {}

    /**
     * Parses a request to acquire a lock.
     *
     * @throws RequestRejectedException if the body is invalid
     */
    public static Acquire parseAcquire(LockName name, byte[] body) {
        JsonNode document = document(body, List.of("owner", "ttl", "wait"));
        return new Acquire(
                name,
                Json.printableText(document, "owner", Acquire.MAX_OWNER_LENGTH),
                parseDuration("ttl", document, DEFAULT_TTL, Acquire.MIN_TTL, Acquire.MAX_TTL),
                parseDuration("wait", document, NO_WAIT, Duration.ZERO, Acquire.MAX_WAIT));
    }

    /**
     * Parses the fencing token of a renewal.
     *
     * @throws RequestRejectedException if it is missing or invalid
     */
    public static long parseToken(byte[] body) {
        JsonNode token = document(body, List.of("token")).get("token");
        if (token == null || !token.isIntegralNumber()) {
            throw invalidToken(String.valueOf(token));
        }
        return parseToken(token.asString());
    }

    public static long parseToken(String text) {
        // Every number of up to 18 digits fits in a long.
        if (!text.matches("[0-9]{1,18}") || Long.parseLong(text) == 0) {
            throw invalidToken(text);
        }
        return Long.parseLong(text);
    }

    private static RequestRejectedException invalidToken(String value) {
        return RequestRejectedException.badRequest(
                "token is "
                        + value
                        + ", but must be the positive number that was returned with the lock");
    }

    private static JsonNode document(byte[] body, List<String> allowedFields) {
        JsonNode document = Json.parseObject(body);
        Json.requireOnlyFields(document, allowedFields);
        return document;
    }

    private static Duration parseDuration(
            String name, JsonNode document, JsonNode defaultValue, Duration min, Duration max) {
        JsonNode value = Objects.requireNonNullElse(document.get(name), defaultValue);
        String allowed =
                "a duration from \""
                        + formatDuration(min)
                        + "\" to \""
                        + formatDuration(max)
                        + "\"";
        return Quantities.parseDurationBetween(value.asString(""), min, max)
                .orElseThrow(() -> Json.invalidField(name, value, allowed));
    }

    public static String formatDuration(Duration time) {
        return time.isZero() ? "0s" : Quantities.formatDuration(time.toMillis());
    }
}
