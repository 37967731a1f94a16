package coterie.dynamodb.request;

import static coterie.dynamodb.value.DynamoException.serialization;

import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.Item;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.JsonRecyclerPools;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.BooleanNode;
import tools.jackson.databind.node.LongNode;
import tools.jackson.databind.node.NullNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/** Parses a body by its operation's shape. Fields that are null count as absent. */
public final class RequestParser {
    /**
     * A parameter is counted as this many attribute values, because valid requests have few
     * parameters.
     */
    private static final int VALUES_COUNTED_PER_PARAMETER = 8;

    private static final JsonFactory JSON =
            JsonFactory.builder()
                    .recyclerPool(JsonRecyclerPools.threadLocalPool())
                    .disable(JsonFactory.Feature.CHARSET_DETECTION)
                    .streamReadConstraints(
                            StreamReadConstraints.builder().maxNameLength(Item.MAX_BYTES).build())
                    .build();

    /**
     * Jackson caches thousands of field names across parsers, so larger bodies get their own
     * factory and cache.
     */
    private static final int MAX_BODY_BYTES_FOR_SHARED_FACTORY = 4 << 10;

    private final JsonTokens tokens;

    /** A request that matches its shape, and its approximate heap size. */
    public record Parsed(JsonNode parameters, long heapBytes) {}

    private RequestParser(JsonTokens tokens) {
        this.tokens = tokens;
    }

    public static Parsed parse(byte[] body, Shape.Struct shape) {
        JsonFactory factory = body.length > MAX_BODY_BYTES_FOR_SHARED_FACTORY ? JSON.copy() : JSON;
        try (JsonParser parser = factory.createParser(ObjectReadContext.empty(), body)) {
            parser.nextToken();
            JsonTokens tokens = new JsonTokens(parser);
            JsonNode parameters = new RequestParser(tokens).struct(shape, "");
            if (parser.nextToken() != null) {
                throw serialization("Unexpected content after the request");
            }
            Constraints.check(parameters, shape);
            return new Parsed(parameters, body.length + tokens.heapBytes());
        } catch (JacksonException e) {
            throw serialization("The request is not valid JSON: {}", e.getOriginalMessage());
        }
    }

    private JsonNode read(Shape shape, String name) {
        tokens.countValues(VALUES_COUNTED_PER_PARAMETER);
        if (tokens.isNull() && shape != Shape.Simple.ATTRIBUTE_VALUE) {
            return NullNode.instance;
        }
        return switch (shape) {
            case Shape.Simple simple ->
                    switch (simple) {
                        case BOOLEAN -> BooleanNode.valueOf(tokens.bool());
                        case ITEM, ATTRIBUTE_VALUE ->
                                ValueParser.parse(tokens, simple == Shape.Simple.ITEM);
                        case TABLE_NAME, INDEX_NAME -> StringNode.valueOf(tokens.string());
                    };
            case Shape.Text _, Shape.Choice _ -> StringNode.valueOf(tokens.string());
            case Shape.Integral _ -> LongNode.valueOf(tokens.integer());
            case Shape.Struct struct -> struct(struct, name);
            case Shape.ListOf list -> {
                tokens.requireArray();
                ArrayNode array = DynamoJson.array();
                while (tokens.nextElement()) {
                    array.add(read(list.element(), name));
                }
                yield array;
            }
            case Shape.MapOf map -> {
                tokens.requireObject();
                ObjectNode object = DynamoJson.object();
                for (String key = tokens.nextField(); key != null; key = tokens.nextField()) {
                    object.set(key, read(map.value(), name));
                }
                yield object;
            }
        };
    }

    private JsonNode struct(Shape.Struct shape, String parent) {
        tokens.requireObject();
        ObjectNode object = DynamoJson.object();
        for (String name = tokens.nextField(); name != null; name = tokens.nextField()) {
            if (tokens.isNull()) {
                continue;
            }
            Shape.Field field = shape.fields().get(name);
            if (field == null) {
                throw Parameters.unsupported(parent.isEmpty() ? name : parent + "." + name);
            }
            object.set(name, read(field.shape(), name));
        }
        return object;
    }
}
