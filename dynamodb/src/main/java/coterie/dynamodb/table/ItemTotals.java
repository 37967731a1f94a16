package coterie.dynamodb.table;

import coterie.dynamodb.value.Item;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Adds up the number and size of the items in a table and in each of its indexes. */
public final class ItemTotals {
    private final Total tableTotal = new Total();
    private final Map<Long, Total> byIndexId = new HashMap<>();
    private final List<Index> indexes;

    private static final class Total {
        private long items;
        private long bytes;

        void add(Item item) {
            items++;
            bytes += item.sizeBytes();
        }

        void writeTo(JsonNode description, String sizeField) {
            ((ObjectNode) description).put("ItemCount", items).put(sizeField, bytes);
        }
    }

    public ItemTotals(Table table) {
        this.indexes = table.indexes();
    }

    public void add(Item item) {
        tableTotal.add(item);
        for (Index index : indexes) {
            if (index.includesItem(item)) {
                indexTotal(index.id()).add(index.project(item));
            }
        }
    }

    private Total indexTotal(long id) {
        return byIndexId.computeIfAbsent(id, _ -> new Total());
    }

    /** Returns the next revision of the table description, with these totals. */
    public Table applyTo(Table current) {
        return current.nextRevision(stored -> {
            tableTotal.writeTo(stored.path("Table"), "TableSizeBytes");
            for (String indexListField : List.of(Table.GLOBAL_INDEXES, Table.LOCAL_INDEXES)) {
                for (JsonNode index : stored.path("Table").path(indexListField)) {
                    long id =
                            stored.path("IndexIds")
                                    .path(index.path("IndexName").asString())
                                    .asLong();
                    indexTotal(id).writeTo(index, "IndexSizeBytes");
                }
            }
        });
    }
}
