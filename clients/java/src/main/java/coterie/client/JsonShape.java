package coterie.client;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamContext;
import tools.jackson.databind.ObjectMapper;

/**
 * How many values of each kind a JSON document has at each path.
 *
 * <p>Comparing shapes finds the fields that a Java type drops or converts. Comparing values would
 * also report what is harmless: a set in another order, a time in another notation, a derived
 * property or an added default. {@link JsonDecoder} checks the numbers.
 */
final class JsonShape {

    private static final Pattern TIME = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+([Z+-].*)?");

    private static final String NULL = "null";
    private static final String NUMBER = "number";
    private static final String BOOLEAN = "boolean";

    /** All elements of an array have one path. */
    private record Place(String path, String kind) {}

    private final Map<Place, Integer> counts = new LinkedHashMap<>();

    /** Omits the fields with these names, at any depth. */
    JsonShape(ObjectMapper mapper, byte[] document, Set<String> omitted) {
        Deque<Set<String>> names = new ArrayDeque<>();
        try (JsonParser parser = mapper.createParser(document)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                TokenStreamContext context = parser.streamReadContext();
                if (token.isStructEnd()) {
                    names.pop();
                } else if (token.isStructStart()) {
                    names.push(new HashSet<>());
                    count(context.getParent(), kind(parser));
                } else if (token.isScalarValue()) {
                    count(context, kind(parser));
                } else if (omitted.contains(parser.currentName())) {
                    parser.nextToken();
                    parser.skipChildren();
                } else if (!names.element().add(parser.currentName())) {
                    count(context, "repeated field");
                }
            }
        }
    }

    private void count(TokenStreamContext context, String kind) {
        counts.merge(new Place(path(context), kind), 1, Integer::sum);
    }

    private static String path(TokenStreamContext context) {
        return context.inRoot()
                ? ""
                : path(context.getParent())
                        + (context.inArray() ? "/*" : "/" + context.currentName());
    }

    private static String kind(JsonParser parser) {
        return switch (parser.currentToken()) {
            case START_OBJECT -> "object";
            case START_ARRAY -> "array";
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> NUMBER;
            case VALUE_TRUE, VALUE_FALSE -> BOOLEAN;
            case VALUE_NULL -> NULL;
            default -> {
                // Jackson cuts a time down to a LocalDate or a LocalDateTime.
                Matcher time = TIME.matcher(parser.getString());
                yield !time.matches() ? "string" : time.group(1) == null ? "local time" : "time";
            }
        };
    }

    /** Describes the first value that the other shape lacks, or returns null. */
    @Nullable String firstMissingIn(JsonShape other) {
        for (Place place : counts.keySet()) {
            String path = place.path();
            // A null may be omitted or become a default, but not the 0 or false of a primitive.
            if (hasMore(place, other)
                    && (!place.kind().equals(NULL)
                            || other.hasMore(new Place(path, NUMBER), this)
                            || other.hasMore(new Place(path, BOOLEAN), this))) {
                return "the " + place.kind() + (path.isEmpty() ? "" : " at " + path);
            }
        }
        return null;
    }

    private boolean hasMore(Place place, JsonShape other) {
        return counts.getOrDefault(place, 0) > other.counts.getOrDefault(place, 0);
    }
}
