package coterie.dynamodb.table;

import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.DynamoJson;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The table options for encryption and point-in-time recovery. Production table definitions set
 * them, but Coterie can only store and echo them, without effect.
 *
 * @param isEnabled whether this node stores and echoes the options; otherwise it rejects them, and
 *     reports them as disabled
 */
public record NoOpTableOptions(boolean isEnabled) {
    static final String ENCRYPTION = "SSEDescription";
    static final String RECOVERY = "PointInTimeRecoveryDescription";
    private static final String RECOVERY_STATUS = "PointInTimeRecoveryStatus";
    private static final String RECOVERY_DAYS = "RecoveryPeriodInDays";
    private static final int DEFAULT_RECOVERY_DAYS = 35;
    private static final System.Logger LOG = System.getLogger("coterie.dynamodb");

    /** Applies the {@code SSESpecification} of a request, if it has one. */
    public Table setEncryption(Table table, JsonNode request) {
        JsonNode specification = request.path("SSESpecification");
        if (!specification.path("Enabled").asBoolean()) {
            return specification.isMissingNode()
                    ? table
                    : table.nextRevision(stored -> stored.remove(ENCRYPTION));
        }
        ObjectNode description =
                DynamoJson.object()
                        .put("Status", "ENABLED")
                        .put("SSEType", specification.path("SSEType").asString("KMS"));
        specification
                .optional("KMSMasterKeyId")
                .ifPresent(key -> description.set("KMSMasterKeyArn", key));
        warnOrReject(table, "SSESpecification", "stored data is not encrypted");
        return table.nextRevision(stored -> stored.set(ENCRYPTION, description));
    }

    /** Applies an {@code UpdateContinuousBackups} request. */
    public Table setRecovery(Table table, JsonNode request) {
        JsonNode specification = request.path("PointInTimeRecoverySpecification");
        if (!specification.path("PointInTimeRecoveryEnabled").asBoolean()) {
            return table.nextRevision(stored -> stored.remove(RECOVERY));
        }
        warnOrReject(table, "PointInTimeRecoverySpecification", "no continuous backups are made");
        return table.nextRevision(stored ->
                stored.putObject(RECOVERY)
                        .put(RECOVERY_STATUS, "ENABLED")
                        .put(
                                RECOVERY_DAYS,
                                specification.path(RECOVERY_DAYS).asInt(DEFAULT_RECOVERY_DAYS)));
    }

    private void warnOrReject(Table table, String parameter, String consequence) {
        if (!isEnabled) {
            throw validation(
                    "Coterie does not support the parameter {}: {}. To accept it without"
                            + " effect, start the nodes with dynamodb.echo-options",
                    parameter,
                    consequence);
        }
        LOG.log(
                System.Logger.Level.WARNING,
                DynamoException.formatMessage(
                        "{} of the table {} has no effect: {}",
                        parameter,
                        table.name(),
                        consequence));
    }

    /** Adds the table's encryption to a copy of its description. */
    public JsonNode describe(Table table, JsonNode description) {
        JsonNode encryption = table.option(ENCRYPTION);
        return isEnabled && encryption != null
                ? description.asObject().deepCopy().set(ENCRYPTION, encryption)
                : description;
    }

    public JsonNode describeBackups(Table table) {
        JsonNode recovery = table.option(RECOVERY);
        return DynamoJson.object()
                .put("ContinuousBackupsStatus", isEnabled ? "ENABLED" : "DISABLED")
                .set(
                        RECOVERY,
                        isEnabled && recovery != null
                                ? recovery
                                : DynamoJson.object().put(RECOVERY_STATUS, "DISABLED"));
    }
}
