package coterie.dynamodb;

import coterie.cluster.metadata.Grant.Role;
import coterie.dynamodb.operation.TableUse;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.core.json.JsonReadFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Builds requests from JSON with single quotes and unquoted names. Each {@code $} takes an
 * argument.
 */
public final class Requests {
    private static final ObjectMapper LENIENT =
            JsonMapper.builder()
                    .enable(
                            JsonReadFeature.ALLOW_SINGLE_QUOTES,
                            JsonReadFeature.ALLOW_UNQUOTED_PROPERTY_NAMES)
                    .build();

    private Requests() {}

    public static ObjectNode json(String template, Object... arguments) {
        Iterator<Object> remainingArguments = List.of(arguments).iterator();
        String text =
                Pattern.compile("\\$")
                        .matcher(template)
                        .replaceAll(_ ->
                                Matcher.quoteReplacement(remainingArguments.next().toString()));
        return (ObjectNode) LENIENT.readTree(text);
    }

    /** A table with the string key {@code id}. */
    public static ObjectNode table(String name) {
        return json(
                "{TableName:'$', BillingMode:'PAY_PER_REQUEST',"
                        + " KeySchema:[{AttributeName:'id', KeyType:'HASH'}],"
                        + " AttributeDefinitions:[{AttributeName:'id', AttributeType:'S'}]}",
                name);
    }

    /** A table with the string key {@code id}, and a global index named {@code by-ATTRIBUTE}. */
    public static ObjectNode table(String name, String attribute) {
        ObjectNode table = table(name);
        table.withArrayProperty("AttributeDefinitions").add(attributeDefinition(attribute, "S"));
        table.putArray("GlobalSecondaryIndexes").add(index(attribute));
        return table;
    }

    /** A table with the sort key {@code sk}. */
    static ObjectNode sortedTable(String name, String type) {
        ObjectNode table = table(name);
        table.withArrayProperty("AttributeDefinitions").add(attributeDefinition("sk", type));
        table.withArrayProperty("KeySchema").add(json("{AttributeName:'sk', KeyType:'RANGE'}"));
        return table;
    }

    public static ObjectNode addIndex(String table, String attribute) {
        return json(
                "{TableName:'$', AttributeDefinitions:[$],"
                        + " GlobalSecondaryIndexUpdates:[{Create:$}]}",
                table,
                attributeDefinition(attribute, "S"),
                index(attribute));
    }

    static ObjectNode attributeDefinition(String attribute, String type) {
        return json("{AttributeName:'$', AttributeType:'$'}", attribute, type);
    }

    private static ObjectNode index(String attribute) {
        return json(
                "{IndexName:'by-$', KeySchema:[{AttributeName:'$', KeyType:'HASH'}],"
                        + " Projection:{ProjectionType:'ALL'}}",
                attribute,
                attribute);
    }

    public static DynamoRequest of(
            String operation, byte[] body, BiPredicate<Role, String> isAllowed) {
        return of(operation, body, isAllowed, Runnable::run, _ -> {});
    }

    static DynamoRequest of(
            String operation,
            byte[] body,
            BiPredicate<Role, String> isAllowed,
            Consumer<Runnable> auditRecordWriter,
            TableUse.Listener onUse) {
        return new DynamoRequest(
                "DynamoDB_20120810." + operation,
                body,
                "host:1",
                "ann",
                isAllowed,
                auditRecordWriter,
                onUse);
    }

    /** The name of a response's error, or an empty string. */
    public static String errorName(JsonNode response) {
        return response.path("__type").asString().replaceFirst(".*#", "");
    }
}
