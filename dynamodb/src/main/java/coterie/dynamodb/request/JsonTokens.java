package coterie.dynamodb.request;

import static coterie.dynamodb.value.DynamoException.serialization;
import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.value.Item;
import java.util.Base64;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Reads JSON tokens of an expected type, and limits the memory that a body can expand to. */
final class JsonTokens {
    /**
     * A body of the maximum size stays below this limit, unless it consists mostly of tiny set
     * elements.
     */
    private static final int MAX_VALUES = 1_700_000;

    private final JsonParser parser;
    private int valueCount;

    JsonTokens(JsonParser parser) {
        this.parser = parser;
    }

    /** Counts memory in units of one attribute value. */
    void countValues(int units) {
        valueCount += units;
        if (valueCount > MAX_VALUES) {
            throw validation("The request has too many values; the limit is {}", MAX_VALUES);
        }
    }

    long heapBytes() {
        return (long) valueCount * Item.VALUE_HEAP_BYTES;
    }

    boolean isNull() {
        return parser.currentToken() == JsonToken.VALUE_NULL;
    }

    void requireObject() {
        require(parser.isExpectedStartObjectToken(), "Map");
    }

    void requireArray() {
        require(parser.isExpectedStartArrayToken(), "List");
    }

    /**
     * Moves to the value of the next field and returns its name, or null at the end of the object.
     */
    @Nullable String nextField() {
        String name = parser.nextName();
        if (name == null) {
            return null;
        }
        parser.nextToken();
        return requireWellFormed(name);
    }

    boolean nextElement() {
        return parser.nextToken() != JsonToken.END_ARRAY;
    }

    void skip() {
        parser.skipChildren();
    }

    String string() {
        require(parser.currentToken() == JsonToken.VALUE_STRING, "String");
        return requireWellFormed(parser.getString());
    }

    long integer() {
        require(parser.currentToken().isNumeric(), "Integer");
        return parser.isExpectedNumberIntToken()
                ? parser.getLongValue()
                : (long) parser.getDoubleValue();
    }

    boolean bool() {
        if (parser.currentToken() == JsonToken.VALUE_STRING) {
            return switch (parser.getString().toLowerCase(Locale.ROOT)) {
                case "true", "yes", "1" -> true;
                case "false", "no", "0" -> false;
                default -> throw serialization("Unexpected token received from parser");
            };
        }
        require(parser.currentToken().isBoolean(), "Boolean");
        return parser.getBooleanValue();
    }

    byte[] binary() {
        if (parser.currentToken() != JsonToken.VALUE_STRING) {
            throw serialization("only base-64-encoded strings are convertible to bytes");
        }
        String text = parser.getString();
        if (text.length() % 4 != 0) {
            throw serialization(
                    "Base64 encoded length is expected a multiple of 4 bytes but found: {}",
                    text.length());
        }
        try {
            return Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException _) {
            throw serialization("Invalid Base64 character in: {}", text);
        }
    }

    /**
     * UTF-8 cannot store half of a surrogate pair, and a replacement would change the client's
     * data.
     */
    private static String requireWellFormed(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))
                    && Character.isBmpCodePoint(text.codePointAt(i++))) {
                throw serialization("A string has an unpaired surrogate at index {}", i - 1);
            }
        }
        return text;
    }

    private void require(boolean isExpected, String type) {
        if (isExpected) {
            return;
        }
        String found =
                switch (parser.currentToken()) {
                    case null -> throw serialization("The request has no body");
                    case START_OBJECT ->
                            throw serialization(
                                    "Start of structure or map found where not expected");
                    case START_ARRAY ->
                            throw serialization("Start of list found where not expected");
                    case VALUE_NUMBER_INT -> "NUMBER";
                    case VALUE_NUMBER_FLOAT -> "DECIMAL";
                    default -> parser.currentToken().name().substring("VALUE_".length());
                };
        throw serialization("{}_VALUE cannot be converted to {}", found, type);
    }
}
