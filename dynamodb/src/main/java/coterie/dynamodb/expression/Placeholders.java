package coterie.dynamodb.expression;

import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.request.Parameters;
import coterie.dynamodb.value.AttributeValue;
import coterie.dynamodb.value.DynamoException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The {@code #names} and {@code :values} of a request, each of which its expressions must use. */
final class Placeholders {
    static final String NAMES = "ExpressionAttributeNames";
    static final String VALUES = "ExpressionAttributeValues";

    private static final int MAX_PLACEHOLDER_BYTES = 255;
    private static final int MAX_TOTAL_BYTES = 2 << 20;

    private final JsonNode names;
    private final JsonNode values;
    private final Set<String> used = new HashSet<>();

    Placeholders(JsonNode request) {
        names = checkKeys(request, NAMES, '#');
        values = checkKeys(request, VALUES, ':');
        long bytes = 0;
        for (Map.Entry<String, JsonNode> name : names.properties()) {
            if (name.getValue().asString().isEmpty()) {
                throw invalidValue(NAMES, "Empty attribute name", name.getKey());
            }
            bytes += name.getValue().asString().length();
        }
        for (Map.Entry<String, JsonNode> value : values.properties()) {
            try {
                bytes += Parameters.value(value.getValue()).sizeBytes();
            } catch (DynamoException e) {
                throw invalidValue(VALUES, e.getMessage(), value.getKey());
            }
        }
        if (bytes > MAX_TOTAL_BYTES) {
            throw validation(
                    "Combined size of {} and {} exceeds max size of {} bytes",
                    NAMES,
                    VALUES,
                    MAX_TOTAL_BYTES);
        }
    }

    private static DynamoException invalidValue(String parameter, String reason, String key) {
        return validation("{} contains invalid value: {} for key {}", parameter, reason, key);
    }

    private static JsonNode checkKeys(JsonNode request, String parameter, char sigil) {
        JsonNode map = request.path(parameter);
        if (map.isObject() && map.isEmpty()) {
            throw validation("{} must not be empty", parameter);
        }
        for (Map.Entry<String, JsonNode> entry : map.properties()) {
            String key = entry.getKey();
            if (key.length() > MAX_PLACEHOLDER_BYTES) {
                throw validation(
                        "{} contains invalid key: The expression attribute map contains a key"
                                + " that is too long; size of key: {}",
                        parameter,
                        key.length());
            }
            if (key.length() < 2
                    || key.charAt(0) != sigil
                    || !key.chars().skip(1).allMatch(Lexer::isWordCharacter)) {
                throw validation(
                        "{} contains invalid key: Syntax error; key: \"{}\"", parameter, key);
            }
        }
        return map;
    }

    @Nullable String name(String placeholder) {
        used.add(placeholder);
        return names.path(placeholder).stringValue(null);
    }

    @Nullable AttributeValue value(String placeholder) {
        used.add(placeholder);
        return values.has(placeholder) ? Parameters.value(values.get(placeholder)) : null;
    }

    void requireAllUsed() {
        if (used.size() < names.size() + values.size()) {
            requireUsed(NAMES, names);
            requireUsed(VALUES, values);
        }
    }

    private void requireUsed(String parameter, JsonNode map) {
        String unused =
                map.propertyStream()
                        .map(Map.Entry::getKey)
                        .filter(key -> !used.contains(key))
                        .collect(Collectors.joining(", "));
        if (!unused.isEmpty()) {
            throw validation(
                    "Value provided in {} unused in expressions: keys: {{}}", parameter, unused);
        }
    }
}
