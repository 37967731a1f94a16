package coterie.dynamodb.operation;

import coterie.dynamodb.store.Mutation;
import coterie.dynamodb.table.Index;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.Item;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Computes the {@code ConsumedCapacity} and {@code ItemCollectionMetrics} of a response, if the
 * request asks for them.
 */
final class CapacityUsage {
    private static final int READ_UNIT_BYTES = 4 << 10;
    private static final int WRITE_UNIT_BYTES = 1 << 10;
    private static final String READ = "ReadCapacityUnits";
    private static final String WRITE = "WriteCapacityUnits";

    private final String detailLevel;
    private final boolean wantsMetrics;
    private final boolean isTransaction;
    private final boolean hasOneTable;
    private final ObjectNode capacities = DynamoJson.object();
    private final Map<String, Set<Item>> collections = new LinkedHashMap<>();

    CapacityUsage(JsonNode request) {
        detailLevel = request.path("ReturnConsumedCapacity").asString("NONE");
        wantsMetrics = request.path("ReturnItemCollectionMetrics").asString().equals("SIZE");
        isTransaction = request.has("TransactItems");
        hasOneTable = request.has("TableName");
    }

    /**
     * Whether consumed capacity was requested, in which case a write must read the old item for its
     * size.
     */
    boolean wantsCapacity() {
        return !detailLevel.equals("NONE");
    }

    void recordRead(String tableName, @Nullable Index index, long bytes, boolean isConsistent) {
        add(
                tableName,
                index,
                READ,
                Math.max(1, Math.ceilDiv(bytes, READ_UNIT_BYTES))
                        * (isTransaction ? 2 : isConsistent ? 1 : 0.5));
    }

    void recordWrite(String tableName, Table table, Item key, Mutation.Result change) {
        if (wantsMetrics && table.indexes().stream().anyMatch(index -> !index.isGlobal())) {
            collections
                    .computeIfAbsent(tableName, _ -> new LinkedHashSet<>())
                    .add(key.select(List.of(table.keyAttributes().getFirst().name())));
        }
        if (!wantsCapacity()) {
            return;
        }
        add(
                tableName,
                null,
                WRITE,
                Math.max(1, Math.max(writeUnits(change.before()), writeUnits(change.after())))
                        * (isTransaction ? 2 : 1));
        for (Index index : table.indexes()) {
            Item before =
                    index.includesItem(change.before())
                            ? index.project(change.before())
                            : Item.EMPTY;
            Item after =
                    index.includesItem(change.after()) ? index.project(change.after()) : Item.EMPTY;
            if (!before.equals(after)) {
                boolean isIndexKeyUnchanged =
                        index.keyAttributes().stream()
                                .allMatch(attribute ->
                                        Objects.equals(
                                                before.get(attribute.name()),
                                                after.get(attribute.name())));
                add(
                        tableName,
                        index,
                        WRITE,
                        isIndexKeyUnchanged
                                ? Math.max(writeUnits(before), writeUnits(after))
                                : writeUnits(before) + writeUnits(after));
            }
        }
    }

    private static int writeUnits(Item item) {
        return (int) Math.ceilDiv(item.sizeBytes(), WRITE_UNIT_BYTES);
    }

    private void add(String tableName, @Nullable Index index, String kind, double units) {
        if (!wantsCapacity()) {
            return;
        }
        ObjectNode total = capacities.withObjectProperty(tableName).put("TableName", tableName);
        increase(total, kind, units);
        if (detailLevel.equals("INDEXES")) {
            increase(total.withObjectProperty("Table"), kind, index == null ? units : 0);
            if (index != null) {
                increase(
                        total.withObjectProperty(index.jsonFieldName())
                                .withObjectProperty(index.name()),
                        kind,
                        units);
            }
        }
    }

    private void increase(ObjectNode capacity, String kind, double units) {
        for (String field :
                isTransaction ? List.of("CapacityUnits", kind) : List.of("CapacityUnits")) {
            capacity.put(field, capacity.path(field).asDouble() + units);
        }
    }

    ObjectNode addTo(ObjectNode response) {
        for (JsonNode capacity : capacities) {
            if (hasOneTable) {
                response.set("ConsumedCapacity", capacity);
            } else {
                response.withArrayProperty("ConsumedCapacity").add(capacity);
            }
        }
        collections.forEach((tableName, keys) -> {
            ObjectNode allMetrics = response.withObjectProperty("ItemCollectionMetrics");
            for (Item key : keys) {
                ObjectNode metrics =
                        hasOneTable
                                ? allMetrics
                                : allMetrics.withArrayProperty(tableName).addObject();
                // The estimate is a constant. Clients use it to watch DynamoDB's 10 GB limit on an
                // item collection, which Coterie does not have.
                metrics.putPOJO("ItemCollectionKey", key)
                        .putArray("SizeEstimateRangeGB")
                        .add(0.0)
                        .add(1.0);
            }
        });
        return response;
    }
}
