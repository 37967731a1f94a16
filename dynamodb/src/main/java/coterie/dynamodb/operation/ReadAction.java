package coterie.dynamodb.operation;

import coterie.dynamodb.expression.Expressions;
import coterie.dynamodb.request.Parameters;
import coterie.dynamodb.table.ItemRules;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.Item;
import coterie.ring.Key;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** The read of one item, alone or in a batch or transaction. */
record ReadAction(String tableName, Item key, Expressions expressions) {
    static ReadAction parse(JsonNode request) {
        Expressions.checkParameterCombination(request, Expressions.RequestKind.GET);
        return new ReadAction(
                request.path("TableName").asString(),
                Parameters.item(request.get("Key")),
                Expressions.parse(request, Expressions.RequestKind.GET));
    }

    /** Checks the action against its table, and returns the key to read. */
    Key validatedStorageKey(Table table) {
        ItemRules.checkKey(table, key);
        ItemRules.checkPaths(table, expressions.projectionPaths());
        return table.storageKey(key);
    }

    ObjectNode response(Item item) {
        return item.isEmpty()
                ? DynamoJson.object()
                : DynamoJson.object().putPOJO("Item", expressions.project(item));
    }
}
