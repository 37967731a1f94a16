package coterie.cli.transfer;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import coterie.cli.api.DynamoClient;
import coterie.dynamodb.table.Table;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * All of a DynamoDB table but its items. The component names are fields of exports and backups.
 *
 * @param description the table as {@code DescribeTable} returns it
 * @param tags the table's tags, as {@link Table#tags} returns them
 * @param options the other stored settings, such as those of encryption, by their stored names
 */
public record TableDefinition(
        JsonNode description,
        @JsonSetter(nulls = Nulls.SET) @Nullable String timeToLiveAttribute,
        JsonNode tags,
        SortedMap<String, JsonNode> options) {

    static final String ENCRYPTION = "SSEDescription";
    static final String RECOVERY = "PointInTimeRecoveryDescription";

    public static TableDefinition of(Table table) {
        return new TableDefinition(
                table.description(), table.timeToLiveAttribute(), table.tags(), table.options());
    }

    /** Reads the definition from a running cluster. */
    static TableDefinition fetch(DynamoClient client, String name) {
        ObjectNode request = DynamoClient.object().put("TableName", name);
        JsonNode description = client.call("DescribeTable", request).path("Table");
        JsonNode timeToLive =
                client.call("DescribeTimeToLive", request).path("TimeToLiveDescription");
        ObjectNode tags = DynamoClient.object();
        client.call("ListTagsOfResource", TableSetup.resource(description))
                .path("Tags")
                .forEach(tag -> tags.set(tag.path("Key").asString(), tag.path("Value")));
        SortedMap<String, JsonNode> options = new TreeMap<>();
        description.optional(ENCRYPTION).ifPresent(option -> options.put(ENCRYPTION, option));
        JsonNode recovery = client.call("DescribeContinuousBackups", request).findPath(RECOVERY);
        if (recovery.path("PointInTimeRecoveryStatus").asString().equals("ENABLED")) {
            options.put(RECOVERY, recovery);
        }
        return new TableDefinition(
                description, timeToLive.path("AttributeName").stringValue(null), tags, options);
    }

    /** Differs from that of an earlier table of the same name. */
    String id() {
        return description.path("TableId").asString();
    }
}
