package coterie.http.keys;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import coterie.http.edge.Json;
import coterie.http.edge.RequestRejectedException;
import coterie.replication.strong.lock.LockName;
import coterie.replication.strong.lock.LockRequest.Take;
import coterie.text.Quantities;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Parses the body of a lock request. */
final class LockBody {

    private static final JsonNode DEFAULT_TTL = TextNode.valueOf("10s");
    private static final JsonNode NO_WAIT = TextNode.valueOf("0s");

    private LockBody() {}

    /**
     * The wish to take a lock.
     *
     * @throws RequestRejectedException naming what is wrong with it
     */
    static Take take(LockName name, byte[] body) {
        JsonNode document = document(body, List.of("owner", "ttl", "wait"));
        return new Take(
                name,
                owner(document.get("owner")),
                time("ttl", document, DEFAULT_TTL, Take.MIN_TTL, Take.MAX_TTL),
                time("wait", document, NO_WAIT, Duration.ZERO, Take.MAX_WAIT));
    }

    /**
     * The token that is to be renewed.
     *
     * @throws RequestRejectedException where there is none
     */
    static long token(byte[] body) {
        JsonNode token = document(body, List.of("token")).get("token");
        if (token == null || !token.isIntegralNumber()) {
            throw noToken(String.valueOf(token));
        }
        return token(token.asText());
    }

    /** The token that a text is. */
    static long token(String text) {
        // Of 18 digits each number is a long.
        if (!text.matches("[0-9]{1,18}") || Long.parseLong(text) == 0) {
            throw noToken(text);
        }
        return Long.parseLong(text);
    }

    private static RequestRejectedException noToken(String given) {
        return RequestRejectedException.badRequest(
                "token is "
                        + given
                        + ", but must be the positive number that was returned with the lock");
    }

    private static JsonNode document(byte[] body, List<String> members) {
        JsonNode document = Json.object(body);
        for (Map.Entry<String, JsonNode> member : document.properties()) {
            if (!members.contains(member.getKey())) {
                throw RequestRejectedException.badRequest(
                        "the body has '" + member.getKey() + "', but may have only " + members);
            }
        }
        return document;
    }

    private static String owner(@Nullable JsonNode given) {
        String owner = given != null && given.isTextual() ? given.textValue() : "";
        if (owner.isBlank()
                || owner.length() > Take.MAX_OWNER_LENGTH
                || owner.chars().anyMatch(Character::isISOControl)
                || !StandardCharsets.UTF_8.newEncoder().canEncode(owner)) {
            throw RequestRejectedException.badRequest(
                    "owner is "
                            + given
                            + ", but must be a string of 1 to "
                            + Take.MAX_OWNER_LENGTH
                            + " characters without control characters");
        }
        return owner;
    }

    private static Duration time(
            String name, JsonNode document, JsonNode absent, Duration least, Duration most) {
        JsonNode given = Objects.requireNonNullElse(document.get(name), absent);
        Duration time = null;
        try {
            time = given.isTextual() ? Quantities.time(given.textValue()) : null;
        } catch (IllegalArgumentException e) {
            // What is no time is answered as one that is out of range.
        }
        if (time == null || time.compareTo(least) < 0 || time.compareTo(most) > 0) {
            throw RequestRejectedException.badRequest(
                    name
                            + " is "
                            + given
                            + ", but must be a duration from \""
                            + text(least)
                            + "\" to \""
                            + text(most)
                            + "\"");
        }
        return time;
    }

    /** A time as bodies have it. */
    static String text(Duration time) {
        return time.isZero() ? "0s" : Quantities.timeText(time.toMillis());
    }
}
