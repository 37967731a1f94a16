package coterie.dynamodb.request;

import static coterie.dynamodb.value.DynamoException.invalidParameter;
import static coterie.dynamodb.value.DynamoException.validation;
import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.dynamodb.value.AttributeType;
import coterie.dynamodb.value.AttributeValue;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Item;
import coterie.dynamodb.value.ListValue;
import coterie.dynamodb.value.MapValue;
import coterie.dynamodb.value.Scalar;
import coterie.dynamodb.value.SetValue;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.POJONode;

/**
 * Parses items and attribute values. An invalid value is not reported at once, because errors in
 * the form of the request take precedence.
 */
final class ValueParser {
    private static final int MAX_NAME_BYTES = 65_535;

    /** Each value adds at least a byte to its item. */
    private static final int MAX_VALUES = Item.MAX_BYTES;

    private final JsonTokens tokens;
    private @Nullable DynamoException error;
    private int valueCount;

    private ValueParser(JsonTokens tokens) {
        this.tokens = tokens;
    }

    /**
     * Returns a node with the item or value, or with its first error, for {@link Parameters} to
     * unwrap.
     */
    static JsonNode parse(JsonTokens tokens, boolean isItem) {
        ValueParser parser = new ValueParser(tokens);
        Object parsed = isItem ? parser.item(1) : parser.value(1);
        return new POJONode(parser.error == null ? parsed : parser.error);
    }

    private Item item(int depth) {
        tokens.requireObject();
        SortedMap<String, AttributeValue> attributes = new TreeMap<>();
        for (String name = tokens.nextField(); name != null; name = tokens.nextField()) {
            if (name.isEmpty()) {
                recordError(invalidParameter("Empty attribute name"));
            } else if (name.length() > MAX_NAME_BYTES / 3
                    && name.getBytes(UTF_8).length > MAX_NAME_BYTES) {
                recordError(
                        invalidParameter(
                                "Attribute name is too large, must be less than 65536 bytes"));
            }
            attributes.put(name, value(depth));
        }
        return Item.of(attributes);
    }

    private AttributeValue value(int depth) {
        if (depth > AttributeValue.MAX_DEPTH) {
            throw validation("Nesting Levels have exceeded supported limits");
        }
        countValue();
        AttributeValue value = Scalar.NULL;
        if (error != null) {
            tokens.skip();
            return value;
        }
        int types = 0;
        if (!tokens.isNull()) {
            tokens.requireObject();
            for (String name = tokens.nextField(); name != null; name = tokens.nextField()) {
                AttributeType type = AttributeType.named(name);
                if (type == null || tokens.isNull()) {
                    tokens.skip();
                } else {
                    value = valueOfType(type, depth);
                    types++;
                }
            }
        }
        if (types != 1) {
            recordError(
                    validation(
                            "Supplied AttributeValue {}, must contain exactly one of the supported datatypes",
                            types == 0 ? "is empty" : "has more than one datatypes set"));
        }
        return value;
    }

    private AttributeValue valueOfType(AttributeType type, int depth) {
        return switch (type) {
            case S, N, B -> scalar(type);
            case SS, NS, BS -> set(type);
            case M -> new MapValue(item(depth + 1));
            case BOOL -> tokens.bool() ? Scalar.TRUE : Scalar.FALSE;
            case NULL -> {
                if (!tokens.bool()) {
                    recordError(
                            invalidParameter(
                                    "Null attribute value types must have the value of true"));
                }
                yield Scalar.NULL;
            }
            case L -> {
                tokens.requireArray();
                List<AttributeValue> elements = new ArrayList<>();
                while (tokens.nextElement()) {
                    elements.add(value(depth + 1));
                }
                yield ListValue.of(elements);
            }
        };
    }

    private Scalar scalar(AttributeType type) {
        if (type == AttributeType.B) {
            return new Scalar(type, tokens.binary());
        }
        String text = tokens.string();
        try {
            return type == AttributeType.N && error == null
                    ? Scalar.number(text)
                    : Scalar.string(text);
        } catch (DynamoException e) {
            recordError(e);
            return Scalar.NULL;
        }
    }

    private SetValue set(AttributeType type) {
        tokens.requireArray();
        List<Scalar> parsedElements = new ArrayList<>();
        while (tokens.nextElement()) {
            countValue();
            parsedElements.add(scalar(type.elementType()));
        }
        SortedSet<Scalar> elements = new TreeSet<>(parsedElements);
        if (parsedElements.isEmpty()) {
            recordError(
                    type == AttributeType.BS
                            ? invalidParameter("Binary sets should not be empty")
                            : invalidParameter(
                                    "An {} set  may not be empty",
                                    type == AttributeType.SS ? "string" : "number"));
        } else if (elements.size() < parsedElements.size()) {
            List<String> displayValues =
                    parsedElements.stream().limit(100).map(Scalar::text).toList();
            recordError(
                    type == AttributeType.NS
                            ? validation("Input collection contains duplicates")
                            : invalidParameter(
                                    "Input collection {}{} contains duplicates.",
                                    displayValues,
                                    type == AttributeType.BS ? "of type BS" : ""));
        }
        return new SetValue(type, elements);
    }

    /** Counts one value, and aborts parsing if there are more than an item can hold. */
    private void countValue() {
        tokens.countValues(1);
        if (++valueCount > MAX_VALUES) {
            throw validation("Item size has exceeded the maximum allowed size");
        }
    }

    private void recordError(DynamoException newError) {
        error = error == null ? newError : error;
    }
}
