package coterie.dynamodb.table;

import static coterie.dynamodb.value.DynamoException.invalidParameter;
import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.request.Parameters;
import coterie.dynamodb.value.DynamoJson;
import java.math.BigDecimal;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Checks and describes the settings of tables and global indexes. Only deletion protection has an
 * effect.
 */
final class TableSettings {
    private static final String PROVISIONED = "ProvisionedThroughput";
    private static final String ON_DEMAND = "OnDemandThroughput";
    private static final long MAX_UNITS = 1_000_000_000_000L;

    private TableSettings() {}

    /** Applies a {@code CreateTable} or {@code UpdateTable} request to a description. */
    static void applyToTable(JsonNode request, ObjectNode table, BigDecimal nowSeconds) {
        // A disabled stream is accepted, because deployment tools specify one for every table.
        if (request.at("/StreamSpecification/StreamEnabled").asBoolean()) {
            throw Parameters.unsupported("StreamSpecification");
        }
        String mode = request.path("BillingMode").asString();
        if (!mode.isEmpty() && mode.equals("PAY_PER_REQUEST") != isOnDemand(table)) {
            ObjectNode summary =
                    table.withObjectProperty("BillingModeSummary").put("BillingMode", mode);
            if (isOnDemand(table)) {
                summary.put("LastUpdateToPayPerRequestDateTime", nowSeconds);
            }
        }
        if (isOnDemand(table) && request.has(PROVISIONED)) {
            throw invalidParameter(
                    "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when"
                            + " BillingMode is PAY_PER_REQUEST");
        }
        if (!isOnDemand(table) && !hasProvisionedUnits(request) && !hasProvisionedUnits(table)) {
            throw invalidParameter(
                    "{} be specified when BillingMode is PROVISIONED",
                    table.has(PROVISIONED)
                            ? "ProvisionedThroughput must"
                            : "ReadCapacityUnits and WriteCapacityUnits must both");
        }
        checkThroughputChanges(request, table);
        applyThroughput(request, table, isOnDemand(table));
        if (request.has("TableClass")) {
            table.putObject("TableClassSummary").set("TableClass", request.get("TableClass"));
        }
        String protection = "DeletionProtectionEnabled";
        table.put(
                protection, request.path(protection).asBoolean(table.path(protection).asBoolean()));
    }

    /** Applies the request's settings for an index, if any, and the table's billing mode. */
    static void applyToIndex(JsonNode request, ObjectNode index, JsonNode table) {
        String name = index.path("IndexName").asString();
        if (isOnDemand(table) && request.has(PROVISIONED)) {
            throw invalidParameter(
                    "ProvisionedThroughput should not be specified for index: {} when"
                            + " BillingMode is PAY_PER_REQUEST",
                    name);
        }
        if (!isOnDemand(table) && !hasProvisionedUnits(request) && !hasProvisionedUnits(index)) {
            throw invalidParameter("ProvisionedThroughput must be specified for index: {}", name);
        }
        applyThroughput(request, index, isOnDemand(table));
    }

    private static void applyThroughput(
            JsonNode request, ObjectNode description, boolean isOnDemand) {
        ObjectNode provisioned =
                description.withObjectProperty(PROVISIONED).put("NumberOfDecreasesToday", 0);
        for (String kind : List.of("ReadCapacityUnits", "WriteCapacityUnits")) {
            long units =
                    request.path(PROVISIONED).path(kind).asLong(provisioned.path(kind).asLong());
            if (units > MAX_UNITS) {
                throw validation("Given value {} for {} is out of bounds", units, kind);
            }
            provisioned.put(kind, isOnDemand ? 0 : units);
        }
        // DynamoDB's defaults. Deployment tools wait for this status.
        description.putIfAbsent(
                "WarmThroughput",
                DynamoJson.object()
                        .put("ReadUnitsPerSecond", 12_000)
                        .put("WriteUnitsPerSecond", 4_000)
                        .put("Status", "ACTIVE"));
        for (String setting : List.of(ON_DEMAND, "WarmThroughput")) {
            if (request.get(setting) instanceof ObjectNode values) {
                description.withObjectProperty(setting).setAll(values);
            }
        }
        if (!isOnDemand && request.has(ON_DEMAND)) {
            throw invalidParameter(
                    "OnDemandThroughput cannot be specified when BillingMode is PROVISIONED");
        }
        // A maximum of -1 removes the limit.
        if (!isOnDemand
                || description
                        .withObjectProperty(ON_DEMAND)
                        .removeIf(units -> units.asLong() < 0)
                        .isEmpty()) {
            description.remove(ON_DEMAND);
        }
    }

    private static void checkThroughputChanges(JsonNode request, JsonNode table) {
        JsonNode requested = request.path(PROVISIONED);
        if (request.size() == 2
                && hasProvisionedUnits(request)
                && requested
                        .propertyStream()
                        .allMatch(units ->
                                units.getValue().asLong()
                                        == table.path(PROVISIONED).path(units.getKey()).asLong())) {
            JsonNode read = requested.path("ReadCapacityUnits");
            JsonNode write = requested.path("WriteCapacityUnits");
            throw validation(
                    "The provisioned throughput for the table will not change. The requested"
                            + " value equals the current value. Current ReadCapacityUnits provisioned"
                            + " for the table: {}. Requested ReadCapacityUnits: {}. Current"
                            + " WriteCapacityUnits provisioned for the table: {}. Requested"
                            + " WriteCapacityUnits: {}.",
                    read,
                    read,
                    write,
                    write);
        }
    }

    private static boolean hasProvisionedUnits(JsonNode settings) {
        return settings.path(PROVISIONED).path("ReadCapacityUnits").asLong() > 0;
    }

    private static boolean isOnDemand(JsonNode table) {
        return table.at("/BillingModeSummary/BillingMode").asString().equals("PAY_PER_REQUEST");
    }
}
