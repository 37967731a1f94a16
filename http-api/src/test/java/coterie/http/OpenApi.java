package coterie.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What {@code openapi.json} says, held against the answers that tests get. */
final class OpenApi {

    static final JsonNode DOCUMENT = read("openapi.json");

    /** No operation names them, since any answer may have them. */
    private static final Set<String> GENERAL =
            Set.of(
                    "date",
                    "cache-control",
                    "connection",
                    "content-type",
                    "content-length",
                    "transfer-encoding",
                    "coterie-ignored",
                    "cross-origin-resource-policy",
                    "x-content-type-options",
                    "x-request-id");

    /** Any request may be answered so, which is the operations' {@code default}. */
    private static final Set<Integer> ANY = Set.of(400, 414, 417, 431, 500);

    private OpenApi() {}

    private static JsonNode read(String resource) {
        try (InputStream in = HttpApi.class.getResourceAsStream(resource)) {
            return new ObjectMapper().readTree(Objects.requireNonNull(in));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Fails where an answer has a status, header or member that its operation does not name. */
    static void assertDescribed(String method, String target, RawClient.Response answer) {
        JsonNode operation = operation(method, target);
        String asked = method + " " + target.substring(0, Math.min(target.length(), 80));
        if (operation == null) {
            assertThat(answer.status()).as(asked).isBetween(400, 500);
            return;
        }
        JsonNode responses = operation.get("responses");
        JsonNode named = responses.get(Integer.toString(answer.status()));
        JsonNode response =
                named == null && ANY.contains(answer.status()) ? responses.get("default") : named;
        assertThat(response).as(asked + " answers " + answer.status()).isNotNull();
        JsonNode described = resolved(response);
        for (String header : answer.headers().keySet()) {
            assertThat(GENERAL.contains(header) || names(described.path("headers"), header))
                    .as(asked + " answers " + answer.status() + " with " + header)
                    .isTrue();
        }
        if (answer.body().length > 0) {
            assertBody(asked, described.path("content"), answer);
        }
    }

    private static @Nullable JsonNode operation(String method, String target) {
        String path = target.replaceFirst("^http://[^/]*", "").replaceFirst("(?s)\\?.*", "");
        JsonNode paths = DOCUMENT.get("paths");
        for (Map.Entry<String, JsonNode> entry : paths.properties()) {
            String pattern =
                    entry.getKey()
                            .replace(".", "\\.")
                            .replace("{key}", "(?s:.*)")
                            .replace("{name}", "(?s:.+)")
                            .replaceAll("\\{\\w+}", "[^/]*");
            if (path.matches(pattern)) {
                return entry.getValue().get(method.toLowerCase(Locale.ROOT));
            }
        }
        return null;
    }

    private static boolean names(JsonNode headers, String lowerCase) {
        return headers.properties().stream()
                .anyMatch(header -> header.getKey().equalsIgnoreCase(lowerCase));
    }

    private static void assertBody(String asked, JsonNode content, RawClient.Response answer) {
        String type = answer.given("Content-Type").replaceFirst(";.*", "");
        JsonNode described = content.has(type) ? content.get(type) : content.get("*/*");
        assertThat(described).as(asked + " answers with " + type).isNotNull();
        if (type.endsWith("json") && !type.endsWith("ndjson") && content.has(type)) {
            assertThat(difference(described.get("schema"), answer.json(), "$"))
                    .as(asked + " answers " + answer.text())
                    .isNull();
        }
    }

    private static JsonNode resolved(JsonNode node) {
        JsonNode reference = node.get("$ref");
        return reference == null ? node : DOCUMENT.at(reference.textValue().substring(1));
    }

    /**
     * The first place at which a value is not as its schema says, or null. It knows as much of JSON
     * Schema as the document uses, and takes a member that no schema names for a difference.
     */
    private static @Nullable String difference(JsonNode reference, JsonNode value, String at) {
        JsonNode schema = resolved(reference);
        if (schema.has("oneOf")) {
            for (JsonNode one : schema.get("oneOf")) {
                if (difference(one, value, at) == null) {
                    return null;
                }
            }
            return at + " is none of " + schema.get("oneOf");
        }
        boolean listed = !schema.has("enum");
        for (JsonNode allowed : schema.path("enum")) {
            listed |= allowed.equals(value);
        }
        if (!listed || !isOf(schema.path("type"), value)) {
            return at + " is " + value + ", which is not " + schema;
        }
        for (JsonNode name : schema.path("required")) {
            if (value.isObject() && !value.has(name.textValue())) {
                return at + " lacks " + name;
            }
        }
        for (int i = 0; schema.has("items") && i < value.size(); i++) {
            String found = difference(schema.get("items"), value.get(i), at + "[" + i + "]");
            if (found != null) {
                return found;
            }
        }
        return value.isObject() && schema.has("type") ? inMembers(schema, value, at) : null;
    }

    private static @Nullable String inMembers(JsonNode schema, JsonNode value, String at) {
        for (Map.Entry<String, JsonNode> member : value.properties()) {
            String inside = at + "." + member.getKey();
            JsonNode named = schema.path("properties").get(member.getKey());
            JsonNode described = named == null ? schema.get("additionalProperties") : named;
            if (described == null) {
                return inside + " is not described";
            }
            String found = difference(described, member.getValue(), inside);
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    /** Whether the value is of the type, or of one of the types; all are where none is given. */
    private static boolean isOf(JsonNode type, JsonNode value) {
        if (type.isArray()) {
            for (JsonNode one : type) {
                if (isOf(one, value)) {
                    return true;
                }
            }
            return false;
        }
        return switch (type.asText()) {
            case "object" -> value.isObject();
            case "array" -> value.isArray();
            case "string" -> value.isTextual();
            case "integer" -> value.isIntegralNumber();
            case "number" -> value.isNumber();
            case "boolean" -> value.isBoolean();
            case "null" -> value.isNull();
            case "" -> true;
            default -> throw new IllegalArgumentException("a schema has the type " + type);
        };
    }
}
