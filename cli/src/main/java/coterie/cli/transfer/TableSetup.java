package coterie.cli.transfer;

import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

/** Gives a table the settings of a {@link TableDefinition}. Each step can be repeated. */
public record TableSetup(DynamoClient client, TableRequests requests) {

    public JsonNode describe() {
        return client.call("DescribeTable", requests.request()).path("Table");
    }

    public JsonNode describeIfExists() {
        try {
            return describe();
        } catch (ProblemException e) {
            if (e.hasCode("ResourceNotFoundException")) {
                return MissingNode.getInstance();
            }
            throw e;
        }
    }

    public static ObjectNode resource(JsonNode table) {
        return DynamoClient.object().set("ResourceArn", table.path("TableArn"));
    }

    /**
     * Sets all but the tags. Call it after the items are stored, because a global index would
     * reject older items whose attribute has another type.
     */
    public void configure(JsonNode table) {
        TableDefinition definition = requests.definition();
        // This comes first, so that the backfill of the indexes also sets the expiry times.
        enableTimeToLive();
        List<String> existing =
                table.path(TableRequests.GLOBAL_INDEXES).findValuesAsString("IndexName");
        for (JsonNode index : definition.description().path(TableRequests.GLOBAL_INDEXES)) {
            if (!existing.contains(index.path("IndexName").asString())
                    && !index.path("IndexStatus").asString().equals("DELETING")) {
                client.call("UpdateTable", requests.addIndex(index));
            }
        }
        requests.options().forEach(this::setOption);
        if (definition.description().path("DeletionProtectionEnabled").asBoolean()) {
            client.call("UpdateTable", requests.request().put("DeletionProtectionEnabled", true));
        }
    }

    public void addTags(JsonNode table) {
        TableDefinition definition = requests.definition();
        if (!definition.tags().isEmpty()) {
            ObjectNode request = resource(table);
            definition
                    .tags()
                    .forEachEntry((key, value) ->
                            request.withArrayProperty("Tags")
                                    .addObject()
                                    .put("Key", key)
                                    .set("Value", value));
            client.call("TagResource", request);
        }
    }

    public @Nullable String currentTimeToLiveAttribute() {
        return client.call("DescribeTimeToLive", requests.request())
                .findPath("AttributeName")
                .stringValue(null);
    }

    void enableTimeToLive() {
        TableDefinition definition = requests.definition();
        String attribute = definition.timeToLiveAttribute();
        if (attribute != null && !attribute.equals(currentTimeToLiveAttribute())) {
            ObjectNode request = requests.request();
            request.putObject("TimeToLiveSpecification")
                    .put("Enabled", true)
                    .put("AttributeName", attribute);
            client.call("UpdateTimeToLive", request);
            if (!definition.description().has(TableRequests.GLOBAL_INDEXES)) {
                // Without an index, nothing shows when the job has finished.
                System.err.println(
                        "the cluster applies the time to live of the table '%s' in the background"
                                .formatted(requests.name()));
            }
        }
    }

    /** These options have no effect, so a cluster that rejects them still gets the whole table. */
    private void setOption(TableRequests.Call option) {
        try {
            client.call(option.operation(), option.request());
        } catch (ProblemException e) {
            if (!e.hasCode("ValidationException")) {
                throw e;
            }
            System.err.println(
                    "coterie: warning: an option of the table '%s' was left out: %s"
                            .formatted(requests.name(), e.getMessage()));
        }
    }

    public boolean isReady() {
        return describe().findValuesAsString("IndexStatus").stream().allMatch("ACTIVE"::equals);
    }
}
