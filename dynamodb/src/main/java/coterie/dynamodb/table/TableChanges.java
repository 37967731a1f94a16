package coterie.dynamodb.table;

import static coterie.dynamodb.value.DynamoException.invalidParameter;
import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.ErrorType;
import java.math.BigDecimal;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

/** Computes the table description that results from a request, or rejects the request. */
public final class TableChanges {
    private static final String ARN_PREFIX = "arn:aws:dynamodb:us-east-1:000000000000:table/";
    private static final String DEFINITIONS = "AttributeDefinitions";
    private static final int MAX_TAGS = 50;

    private TableChanges() {}

    public static Table create(
            String name, JsonNode request, long nowMillis, RandomGenerator random) {
        long id = random.nextLong();
        ObjectNode stored = DynamoJson.object().put("Revision", 1).put("Id", id);
        ObjectNode table =
                stored.putObject("Table")
                        .put("TableName", name)
                        .put("TableArn", ARN_PREFIX + name)
                        .put("TableId", new UUID(id, random.nextLong()).toString())
                        .put("TableStatus", "ACTIVE")
                        .put("CreationDateTime", seconds(nowMillis))
                        .put("ItemCount", 0)
                        .put("TableSizeBytes", 0);
        TableSettings.applyToTable(request, table, seconds(nowMillis));
        SchemaRules.check(request);
        table.set(DEFINITIONS, request.get(DEFINITIONS));
        table.set("KeySchema", request.get("KeySchema"));
        request.path(Table.LOCAL_INDEXES)
                .forEach(index -> addIndex(stored, Table.LOCAL_INDEXES, index, random));
        request.path(Table.GLOBAL_INDEXES)
                .forEach(index -> addIndex(stored, Table.GLOBAL_INDEXES, index, random));
        addTags(stored, request.path("Tags"));
        return new Table(stored);
    }

    private static BigDecimal seconds(long millis) {
        return BigDecimal.valueOf(millis, 3);
    }

    private static ObjectNode addIndex(
            ObjectNode stored, String indexListField, JsonNode request, RandomGenerator random) {
        ObjectNode table = stored.withObjectProperty("Table");
        String name = request.path("IndexName").asString();
        stored.withObjectProperty("IndexIds").put(name, random.nextLong());
        ObjectNode index =
                table.withArrayProperty(indexListField)
                        .addObject()
                        .put("IndexName", name)
                        .put("IndexArn", table.path("TableArn").asString() + "/index/" + name)
                        .put("ItemCount", 0)
                        .put("IndexSizeBytes", 0);
        index.set("KeySchema", request.get("KeySchema"));
        index.set("Projection", request.get("Projection"));
        if (indexListField.equals(Table.GLOBAL_INDEXES)) {
            TableSettings.applyToIndex(request, index.put("IndexStatus", "ACTIVE"), table);
        }
        return index;
    }

    /** Runs the checks of an {@code UpdateTable} request that do not need the table. */
    public static void checkUpdate(JsonNode request) {
        if (request.propertyStream()
                .allMatch(field ->
                        field.getKey().equals("TableName")
                                || field.getKey().equals(DEFINITIONS)
                                || (field.getValue().isArray() && field.getValue().isEmpty()))) {
            throw validation(
                    "At least one of ProvisionedThroughput, BillingMode,"
                            + " UpdateStreamEnabled, GlobalSecondaryIndexUpdates or SSESpecification"
                            + " or ReplicaUpdates is required");
        }
        Set<String> names = new HashSet<>();
        int createsAndDeletes = 0;
        for (JsonNode update : request.path("GlobalSecondaryIndexUpdates")) {
            if (update.size() != 1) {
                throw invalidParameter(
                        "One of GlobalSecondaryIndexUpdate.Update,"
                                + " GlobalSecondaryIndexUpdate.Create, GlobalSecondaryIndexUpdate.Delete"
                                + " must not be null");
            }
            String name = update.findPath("IndexName").asString();
            if (!names.add(name)) {
                throw invalidParameter(
                        "Only one global secondary index update per index is allowed"
                                + " simultaneously. Index: {}",
                        name);
            }
            createsAndDeletes += update.has("Update") ? 0 : 1;
        }
        if (createsAndDeletes > 1) {
            throw new DynamoException(
                    ErrorType.LIMIT_EXCEEDED,
                    "Subscriber limit exceeded: Only 1 online index can be created or"
                            + " deleted simultaneously per table");
        }
    }

    public static Table update(
            Table old, JsonNode request, long nowMillis, RandomGenerator random) {
        return old.nextRevision(stored -> {
            ObjectNode table = stored.withObjectProperty("Table");
            TableSettings.applyToTable(request, table, seconds(nowMillis));
            for (JsonNode update : request.path("GlobalSecondaryIndexUpdates")) {
                if (update.has("Create")) {
                    checkNewIndex(old, update.get("Create"), request);
                    addIndex(stored, Table.GLOBAL_INDEXES, update.get("Create"), random)
                            .put("IndexStatus", "CREATING")
                            .put("Backfilling", true);
                } else {
                    changeIndex(stored, update);
                }
            }
            table.path(Table.GLOBAL_INDEXES)
                    .forEach(index ->
                            TableSettings.applyToIndex(
                                    MissingNode.getInstance(), (ObjectNode) index, table));
            mergeDefinitions(table, request);
            SchemaRules.check(table);
        });
    }

    private static void checkNewIndex(Table table, JsonNode index, JsonNode request) {
        if (table.index(index.path("IndexName").asString()) != null) {
            throw validation("Attempting to create an index which already exists");
        }
        if (table.description().path(Table.GLOBAL_INDEXES).size()
                >= SchemaRules.MAX_GLOBAL_INDEXES) {
            throw new DynamoException(
                    ErrorType.LIMIT_EXCEEDED,
                    "Subscriber limit exceeded: Number of global secondary indexes exceeds"
                            + " per-table limit of "
                            + SchemaRules.MAX_GLOBAL_INDEXES);
        }
        if (!request.has(DEFINITIONS)) {
            throw invalidParameter(
                    "AttributeDefinitions is not specified for index: {}",
                    index.path("IndexName").asString());
        }
    }

    private static void changeIndex(ObjectNode stored, JsonNode update) {
        ObjectNode table = stored.withObjectProperty("Table");
        String name = update.findPath("IndexName").asString();
        ObjectNode index = globalIndex(table, name);
        if (update.has("Update")) {
            TableSettings.applyToIndex(update.get("Update"), index, table);
            return;
        }
        stored.withObjectProperty("IndexIds").remove(name);
        if (table.withArrayProperty(Table.GLOBAL_INDEXES).removeIf(index::equals).isEmpty()) {
            table.remove(Table.GLOBAL_INDEXES);
        }
    }

    private static ObjectNode globalIndex(JsonNode table, String name) {
        for (JsonNode index : table.path(Table.GLOBAL_INDEXES)) {
            if (index.path("IndexName").asString().equals(name)) {
                return (ObjectNode) index;
            }
        }
        throw new DynamoException(
                ErrorType.RESOURCE_NOT_FOUND,
                "Requested resource not found: Index "
                        + name
                        + " for table "
                        + table.path("TableName").asString());
    }

    private static void mergeDefinitions(ObjectNode table, JsonNode request) {
        Set<String> used = SchemaRules.keyAttributes(table);
        Map<String, JsonNode> merged = new LinkedHashMap<>();
        for (JsonNode definition :
                Stream.of(table, request)
                        .flatMap(source -> source.path(DEFINITIONS).valueStream())
                        .toList()) {
            String name = definition.path("AttributeName").asString();
            if (used.contains(name)
                    && !merged.computeIfAbsent(name, _ -> definition).equals(definition)) {
                throw invalidParameter(
                        "Attributes cannot be redefined. Please check that your attribute has"
                                + " the same type as previously defined. Attribute: {}",
                        name);
            }
        }
        table.putArray(DEFINITIONS).addAll(merged.values());
    }

    /**
     * Returns the description for the response to a change. It still lists a removed index, with
     * the status {@code DELETING}.
     */
    public static JsonNode describe(Table old, Table next) {
        ObjectNode description = next.description().asObject().deepCopy();
        for (Index index : old.indexes()) {
            if (next.index(index.name()) == null) {
                description
                        .withArrayProperty(Table.GLOBAL_INDEXES)
                        .add(
                                globalIndex(old.description(), index.name())
                                        .deepCopy()
                                        .put("IndexStatus", "DELETING"));
            }
        }
        return description;
    }

    /** Replaces each index with an empty one, by giving it a new id. The item counts become due. */
    public static Table rebuildIndexes(Table old, long lossEpoch, RandomGenerator random) {
        if (old.lossEpoch() >= lossEpoch) {
            return old;
        }
        return old.asSeenAfterLoss(lossEpoch)
                .withLossEpoch(lossEpoch)
                .nextRevision(stored -> {
                    // A lost revision may still identify a job's run, so it is not used again.
                    stored.put("Revision", old.revision() + (lossEpoch << Integer.SIZE));
                    stored.remove("NextCount");
                    for (Index index : old.indexes()) {
                        stored.withObjectProperty("IndexIds").put(index.name(), random.nextLong());
                    }
                });
    }

    public static Table finishBackfill(Table old) {
        return old.nextRevision(stored -> {
            stored.remove(Table.ENDED_PERIODS);
            stored.withObjectProperty("Table")
                    .put("TableStatus", "ACTIVE")
                    .path(Table.GLOBAL_INDEXES)
                    .forEach(index ->
                            ((ObjectNode) index)
                                    .put("IndexStatus", "ACTIVE")
                                    .remove("Backfilling"));
        });
    }

    public static Table delete(Table old) {
        if (old.description().path("DeletionProtectionEnabled").asBoolean()) {
            throw validation(
                    "Resource cannot be deleted as it is currently protected against"
                            + " deletion. Disable deletion protection first.");
        }
        return old.nextRevision(
                stored -> stored.withObjectProperty("Table").put("TableStatus", "DELETING"));
    }

    public static Table setTimeToLive(
            Table old, String attribute, boolean isEnabled, long clusterMillis) {
        String current = old.timeToLiveAttribute();
        if (current != null && !current.equals(attribute)) {
            throw validation(
                    "TimeToLive is active on a different AttributeName: current AttributeName is {}",
                    current);
        }
        if (isEnabled == (current != null)) {
            throw validation("TimeToLive is already {}", isEnabled ? "enabled" : "disabled");
        }
        return old.nextRevision(stored -> {
            stored.put("TimeToLiveAttribute", isEnabled ? attribute : null);
            if (isEnabled) {
                stored.put("TimeToLivePeriod", Long.toString(old.revision() + 1));
            } else {
                stored.withObjectProperty(Table.ENDED_PERIODS)
                        .put(old.timeToLivePeriod(), clusterMillis);
            }
        });
    }

    public static Table tag(Table old, JsonNode tags) {
        return old.nextRevision(stored -> addTags(stored, tags));
    }

    public static Table untag(Table old, JsonNode keys) {
        return old.nextRevision(stored ->
                keys.forEach(key -> stored.withObjectProperty("Tags").remove(key.asString())));
    }

    private static void addTags(ObjectNode stored, JsonNode tags) {
        ObjectNode storedTags = stored.withObjectProperty("Tags");
        Set<String> keys = new HashSet<>();
        for (JsonNode tag : tags) {
            String key = tag.path("Key").asString();
            if (!keys.add(key)) {
                throw validation(
                        "Duplicate Tag Keys provided as input: Duplicate Tag Key found {}", key);
            }
            storedTags.set(key, tag.get("Value"));
        }
        if (storedTags.size() > MAX_TAGS) {
            throw validation(
                    "Number of Tags exceed the current limit of {} for the provided ResourceArn",
                    MAX_TAGS);
        }
    }
}
