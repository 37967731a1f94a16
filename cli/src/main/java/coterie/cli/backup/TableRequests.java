package coterie.cli.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cli.backup.BackupManifest.TableDefinition;
import java.util.List;
import java.util.Set;

/** Builds the DynamoDB requests that recreate a table of a backup under a name. */
record TableRequests(String name, TableDefinition definition) {

    static final String GLOBAL_INDEXES = "GlobalSecondaryIndexes";

    private static final String LOCAL_INDEXES = "LocalSecondaryIndexes";
    private static final String ATTRIBUTES = "AttributeDefinitions";
    private static final String ENCRYPTION = "SSEDescription";
    private static final String RECOVERY = "PointInTimeRecoveryDescription";

    /** An operation and its parameters. */
    record Call(String operation, ObjectNode request) {}

    TableRequests {
        for (String option : definition.options().keySet()) {
            if (!Set.of(ENCRYPTION, RECOVERY).contains(option)) {
                throw new ProblemException(
                        "bad-backup: the table '%s' has the unknown option %s; use a newer version"
                                .formatted(name, option));
            }
        }
    }

    ObjectNode request() {
        return DynamoClient.object().put("TableName", name);
    }

    private JsonNode description() {
        return definition.description();
    }

    /** The parameters of {@code CreateTable}, with the local indexes but no global ones. */
    ObjectNode create() {
        ObjectNode request = request().put("BillingMode", billingMode());
        request.set("KeySchema", description().get("KeySchema"));
        description()
                .path(LOCAL_INDEXES)
                .forEach(index -> request.withArrayProperty(LOCAL_INDEXES).add(schemaOf(index)));
        request.set(ATTRIBUTES, attributesUsedBy(request));
        description()
                .path("TableClassSummary")
                .optional("TableClass")
                .ifPresent(tableClass -> request.set("TableClass", tableClass));
        return withThroughput(request, description());
    }

    private String billingMode() {
        return description().at("/BillingModeSummary/BillingMode").asText("PROVISIONED");
    }

    private static ObjectNode schemaOf(JsonNode index) {
        return copy(index, "IndexName", "KeySchema", "Projection");
    }

    private static ObjectNode copy(JsonNode source, String... fields) {
        ObjectNode copy = DynamoClient.object();
        for (String field : fields) {
            source.optional(field).ifPresent(value -> copy.set(field, value));
        }
        return copy;
    }

    /** A request must not define an attribute that none of its keys uses. */
    private ArrayNode attributesUsedBy(JsonNode request) {
        List<String> used = request.findValuesAsText("AttributeName");
        return DynamoClient.object()
                .arrayNode()
                .addAll(
                        description()
                                .path(ATTRIBUTES)
                                .valueStream()
                                .filter(attribute ->
                                        used.contains(attribute.path("AttributeName").asText()))
                                .toList());
    }

    private ObjectNode withThroughput(ObjectNode request, JsonNode tableOrIndex) {
        if (billingMode().equals("PROVISIONED")) {
            JsonNode units = tableOrIndex.path("ProvisionedThroughput");
            request.set(
                    "ProvisionedThroughput",
                    copy(units, "ReadCapacityUnits", "WriteCapacityUnits"));
        }
        tableOrIndex
                .optional("WarmThroughput")
                .map(units -> copy(units, "ReadUnitsPerSecond", "WriteUnitsPerSecond"))
                .ifPresent(units -> request.set("WarmThroughput", units));
        return request.setAll(copy(tableOrIndex, "OnDemandThroughput"));
    }

    /** The parameters of {@code UpdateTable} that add a global index of the description. */
    ObjectNode addIndex(JsonNode index) {
        ObjectNode request = request();
        request.putArray("GlobalSecondaryIndexUpdates")
                .addObject()
                .set("Create", withThroughput(schemaOf(index), index));
        return request.set(ATTRIBUTES, attributesUsedBy(request));
    }

    /** The calls that set the options for encryption and point-in-time recovery. */
    List<Call> options() {
        return definition.options().entrySet().stream()
                .map(option ->
                        option.getKey().equals(ENCRYPTION)
                                ? encryption(option.getValue())
                                : recovery(option.getValue()))
                .toList();
    }

    private Call encryption(JsonNode stored) {
        ObjectNode specification = copy(stored, "SSEType").put("Enabled", true);
        stored.optional("KMSMasterKeyArn")
                .ifPresent(key -> specification.set("KMSMasterKeyId", key));
        return new Call("UpdateTable", request().set("SSESpecification", specification));
    }

    private Call recovery(JsonNode stored) {
        ObjectNode specification =
                copy(stored, "RecoveryPeriodInDays").put("PointInTimeRecoveryEnabled", true);
        return new Call(
                "UpdateContinuousBackups",
                request().set("PointInTimeRecoverySpecification", specification));
    }
}
