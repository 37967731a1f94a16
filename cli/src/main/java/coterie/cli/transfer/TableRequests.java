package coterie.cli.transfer;

import static coterie.cli.transfer.TableDefinition.ENCRYPTION;
import static coterie.cli.transfer.TableDefinition.RECOVERY;

import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Builds the DynamoDB requests that recreate a table of a backup or an export under a name. */
public record TableRequests(String name, TableDefinition definition) {

    static final String GLOBAL_INDEXES = "GlobalSecondaryIndexes";

    private static final String LOCAL_INDEXES = "LocalSecondaryIndexes";
    private static final String ATTRIBUTES = "AttributeDefinitions";

    /** An operation and its parameters. */
    record Call(String operation, ObjectNode request) {}

    public TableRequests {
        for (String option : definition.options().keySet()) {
            if (!Set.of(ENCRYPTION, RECOVERY).contains(option)) {
                throw new ProblemException(
                        "bad-backup: the table '%s' has the unknown option %s; use a newer version"
                                .formatted(name, option));
            }
        }
    }

    public ObjectNode request() {
        return DynamoClient.object().put("TableName", name);
    }

    private JsonNode description() {
        return definition.description();
    }

    /** The parameters of {@code CreateTable}, with the local indexes but no global ones. */
    public ObjectNode create() {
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

    /** Whether an existing table has the same keys, and has or can get the same indexes. */
    boolean isCompatibleWith(JsonNode table) {
        return keysOf(table, table).equals(keysOf(description(), description()))
                && Stream.of(LOCAL_INDEXES, GLOBAL_INDEXES)
                        .allMatch(kind ->
                                description()
                                        .path(kind)
                                        .valueStream()
                                        .allMatch(index -> fits(index, kind, table)));
    }

    private boolean fits(JsonNode index, String kind, JsonNode table) {
        for (JsonNode existing : table.path(kind)) {
            if (existing.path("IndexName").equals(index.path("IndexName"))) {
                return existing.path("Projection").equals(index.path("Projection"))
                        && keysOf(existing, table).equals(keysOf(index, description()));
            }
        }
        return kind.equals(GLOBAL_INDEXES);
    }

    /** The names and types of the key attributes, in order. */
    private static List<JsonNode> keysOf(JsonNode tableOrIndex, JsonNode table) {
        return tableOrIndex.path("KeySchema").findValues("AttributeName").stream()
                .flatMap(name ->
                        table.path(ATTRIBUTES)
                                .valueStream()
                                .filter(attribute -> attribute.path("AttributeName").equals(name)))
                .toList();
    }

    private String billingMode() {
        return description().at("/BillingModeSummary/BillingMode").asString("PROVISIONED");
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
        List<String> used = request.findValuesAsString("AttributeName");
        return DynamoClient.object()
                .arrayNode()
                .addAll(
                        description()
                                .path(ATTRIBUTES)
                                .valueStream()
                                .filter(attribute ->
                                        used.contains(attribute.path("AttributeName").asString()))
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
