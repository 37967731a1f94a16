package coterie.dynamodb.request;

import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.value.AttributeValue;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Item;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.POJONode;

/** Extracts items, attribute values and table names from a parsed request. */
public final class Parameters {
    private static final Pattern TABLE_ARN =
            Pattern.compile(
                    "arn:[\\w-]{1,32}:dynamodb:[\\w-]{0,64}:\\d{0,12}:table/([\\w.-]{3,255})");

    private Parameters() {}

    /** Returns the item or key, or throws the validation error that was deferred during parsing. */
    public static Item item(JsonNode parameter) {
        return (Item) unwrap(parameter);
    }

    /**
     * Returns the attribute value, or throws the validation error that was deferred during parsing.
     */
    public static AttributeValue value(JsonNode parameter) {
        return (AttributeValue) unwrap(parameter);
    }

    private static Object unwrap(JsonNode parameter) {
        Object parsed = ((POJONode) parameter).getPojo();
        if (parsed instanceof DynamoException error) {
            throw error;
        }
        return parsed;
    }

    /** The table's name in an ARN of any region and account. Other text is returned unchanged. */
    public static String tableName(String nameOrArn) {
        if (!nameOrArn.startsWith("arn:")) {
            return nameOrArn;
        }
        Matcher arn = TABLE_ARN.matcher(nameOrArn);
        return arn.matches() ? arn.group(1) : nameOrArn;
    }

    public static DynamoException unsupported(String parameter) {
        return validation("Coterie does not support the parameter {}", parameter);
    }
}
