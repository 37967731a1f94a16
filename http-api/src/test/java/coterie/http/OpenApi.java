package coterie.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Validates the responses that tests receive against {@code openapi.json}. */
final class OpenApi {

    static final JsonNode DOCUMENT = read("openapi.json");

    /** Headers that any response may have, so operations do not declare them. */
    private static final Set<String> COMMON_HEADERS =
            Set.of(
                    "date",
                    "cache-control",
                    "connection",
                    "content-type",
                    "content-length",
                    "transfer-encoding",
                    "coterie-cluster",
                    "coterie-health",
                    "cross-origin-resource-policy",
                    "x-content-type-options",
                    "x-request-id");

    /** Statuses that any request may get. An operation's {@code default} response covers them. */
    private static final Set<Integer> DEFAULT_STATUSES = Set.of(400, 414, 417, 431, 500);

    private OpenApi() {}

    private static JsonNode read(String resource) {
        try (InputStream in = HttpApi.class.getResourceAsStream(resource)) {
            return new ObjectMapper().readTree(Objects.requireNonNull(in));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Fails if a response has a status, header or field that its operation does not declare. */
    static void assertMatchesSpecification(
            String method, String target, RawClient.Response actual) {
        JsonNode operation = operation(method, target);
        String request = method + " " + target.substring(0, Math.min(target.length(), 80));
        assertThat(actual.header("Coterie-Cluster")).as(request).matches("[0-9a-f]{16}");
        if (operation == null) {
            assertThat(actual.status()).as(request).isBetween(400, 500);
            return;
        }
        JsonNode responses = operation.get("responses");
        JsonNode declared = responses.get(Integer.toString(actual.status()));
        JsonNode response =
                declared == null && DEFAULT_STATUSES.contains(actual.status())
                        ? responses.get("default")
                        : declared;
        assertThat(response).as(request + " responds " + actual.status()).isNotNull();
        JsonNode described = resolved(response);
        for (String header : actual.headers().keySet()) {
            assertThat(
                            COMMON_HEADERS.contains(header)
                                    || declaresHeader(described.path("headers"), header))
                    .as(request + " responds " + actual.status() + " with " + header)
                    .isTrue();
        }
        if (actual.body().length > 0) {
            assertBody(request, described.path("content"), actual);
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

    private static boolean declaresHeader(JsonNode headers, String name) {
        return headers.properties().stream()
                .anyMatch(header -> header.getKey().equalsIgnoreCase(name));
    }

    private static void assertBody(String request, JsonNode content, RawClient.Response response) {
        String type = response.requiredHeader("Content-Type").replaceFirst(";.*", "");
        JsonNode described = content.has(type) ? content.get(type) : content.get("*/*");
        assertThat(described).as(request + " responds with " + type).isNotNull();
        if (type.endsWith("json") && !type.endsWith("ndjson") && content.has(type)) {
            assertThat(findViolation(described.get("schema"), response.json(), "$"))
                    .as(request + " responds " + response.text())
                    .isNull();
        }
    }

    private static JsonNode resolved(JsonNode node) {
        JsonNode reference = node.get("$ref");
        return reference == null ? node : DOCUMENT.at(reference.stringValue(null).substring(1));
    }

    /**
     * Describes the first schema violation, or returns null. Supports only the JSON Schema features
     * that the document uses, and treats an undeclared field as a violation.
     */
    private static @Nullable String findViolation(
            JsonNode reference, JsonNode value, String jsonPath) {
        JsonNode schema = resolved(reference);
        if (schema.has("oneOf")) {
            for (JsonNode alternative : schema.get("oneOf")) {
                if (findViolation(alternative, value, jsonPath) == null) {
                    return null;
                }
            }
            return jsonPath + " is none of " + schema.get("oneOf");
        }
        boolean listed = !schema.has("enum");
        for (JsonNode allowed : schema.path("enum")) {
            listed |= allowed.equals(value);
        }
        if (!listed || !hasType(schema.path("type"), value)) {
            return jsonPath + " is " + value + ", which is not " + schema;
        }
        for (JsonNode name : schema.path("required")) {
            if (value.isObject() && !value.has(name.stringValue(null))) {
                return jsonPath + " lacks " + name;
            }
        }
        for (int i = 0; schema.has("items") && i < value.size(); i++) {
            String violation =
                    findViolation(schema.get("items"), value.get(i), jsonPath + "[" + i + "]");
            if (violation != null) {
                return violation;
            }
        }
        return value.isObject() && schema.has("type")
                ? findFieldViolation(schema, value, jsonPath)
                : null;
    }

    private static @Nullable String findFieldViolation(
            JsonNode schema, JsonNode value, String jsonPath) {
        for (Map.Entry<String, JsonNode> field : value.properties()) {
            String fieldPath = jsonPath + "." + field.getKey();
            JsonNode declared = schema.path("properties").get(field.getKey());
            JsonNode described = declared == null ? schema.get("additionalProperties") : declared;
            if (described == null) {
                return fieldPath + " is not described";
            }
            String violation = findViolation(described, field.getValue(), fieldPath);
            if (violation != null) {
                return violation;
            }
        }
        return null;
    }

    /** Whether the value has the type, or one of the types. A missing type matches every value. */
    private static boolean hasType(JsonNode type, JsonNode value) {
        if (type.isArray()) {
            for (JsonNode alternative : type) {
                if (hasType(alternative, value)) {
                    return true;
                }
            }
            return false;
        }
        return switch (type.asString()) {
            case "object" -> value.isObject();
            case "array" -> value.isArray();
            case "string" -> value.isString();
            case "integer" -> value.isIntegralNumber();
            case "number" -> value.isNumber();
            case "boolean" -> value.isBoolean();
            case "null" -> value.isNull();
            case "" -> true;
            default -> throw new IllegalArgumentException("unsupported schema type " + type);
        };
    }
}
