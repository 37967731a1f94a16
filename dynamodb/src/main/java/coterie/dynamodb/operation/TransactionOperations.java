package coterie.dynamodb.operation;

import static coterie.dynamodb.value.DynamoException.validation;

import coterie.cluster.metadata.Grant.Role;
import coterie.dynamodb.store.ItemTransaction;
import coterie.dynamodb.store.Mutation;
import coterie.dynamodb.store.TransactionCancellation;
import coterie.dynamodb.table.ItemRules;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoJson;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code TransactGetItems} and {@code TransactWriteItems}. */
final class TransactionOperations {
    private TransactionOperations() {}

    static CompletableFuture<ObjectNode> get(Invocation call) {
        List<ReadAction> actions =
                call.request()
                        .get("TransactItems")
                        .valueStream()
                        .map(item -> ReadAction.parse(item.get("Get")))
                        .toList();
        return call.authorizeAndLoadTables(Role.READ, actions.stream().map(ReadAction::tableName))
                .thenCompose(tables ->
                        call.store()
                                .snapshot(
                                        call.scope(),
                                        actions.stream()
                                                .map(ReadAction::tableName)
                                                .map(tables)
                                                .toList(),
                                        mapOrCancel(
                                                actions,
                                                action ->
                                                        call.prepare(
                                                                action,
                                                                tables.apply(action.tableName())))))
                .thenApply(items -> {
                    CapacityUsage usage = new CapacityUsage(call.request());
                    ObjectNode response = DynamoJson.object();
                    for (int i = 0; i < items.size(); i++) {
                        response.withArrayProperty("Responses")
                                .add(actions.get(i).response(items.get(i)));
                        usage.recordRead(
                                actions.get(i).tableName(), null, items.get(i).sizeBytes(), true);
                    }
                    return usage.addTo(response);
                });
    }

    static CompletableFuture<ObjectNode> write(Invocation call) {
        JsonNode items = call.request().get("TransactItems");
        List<WriteAction> actions = items.valueStream().map(TransactionOperations::parse).toList();
        actions.stream()
                .filter(action -> action.kind() != WriteAction.Kind.CHECK)
                .forEach(action -> call.authorize(Role.WRITE, action.tableName()));
        String sentToken = call.request().path("ClientRequestToken").stringValue(null);
        ItemTransaction.IdempotencyToken token =
                sentToken == null
                        ? null
                        : ItemTransaction.IdempotencyToken.of(
                                call.caller(), sentToken, DynamoJson.canonicalBytes(items));
        CapacityUsage usage = new CapacityUsage(call.request());
        return call.authorizeAndLoadTables(Role.READ, actions.stream().map(WriteAction::tableName))
                .thenCompose(tables -> {
                    actions.forEach(action ->
                            ItemRules.checkKeysNotEmpty(
                                    tables.apply(action.tableName()), action.attributes()));
                    List<Mutation> mutations =
                            mapOrCancel(
                                    actions,
                                    action ->
                                            call.prepare(
                                                    action,
                                                    tables.apply(action.tableName()),
                                                    usage));
                    return call.store()
                            .transact(call.scope(), mutations, token)
                            .thenApply(result -> response(actions, tables, result, usage));
                });
    }

    private static ObjectNode response(
            List<WriteAction> actions,
            Function<String, Table> tables,
            ItemTransaction.Result result,
            CapacityUsage usage) {
        for (int i = 0; i < actions.size(); i++) {
            String name = actions.get(i).tableName();
            Mutation.Result change = result.changes().get(i);
            if (result.isDuplicateRequest()) {
                usage.recordRead(name, null, change.before().sizeBytes(), true);
            } else {
                usage.recordWrite(name, tables.apply(name), actions.get(i).attributes(), change);
            }
        }
        return usage.addTo(DynamoJson.object());
    }

    private static WriteAction parse(JsonNode item) {
        if (item.size() != 1) {
            throw validation("TransactItems can only contain one of Check, Put, Update or Delete");
        }
        WriteAction.Kind kind =
                switch (item.propertyNames().iterator().next()) {
                    case "Put" -> WriteAction.Kind.PUT;
                    case "Update" -> WriteAction.Kind.UPDATE;
                    case "Delete" -> WriteAction.Kind.DELETE;
                    default -> WriteAction.Kind.CHECK;
                };
        JsonNode request = item.iterator().next();
        return WriteAction.parse(kind, request.path("TableName").asString(), request);
    }

    /** An action that does not fit its table's schema cancels the transaction. */
    private static <A, B> List<B> mapOrCancel(List<A> actions, Function<A, B> mapper) {
        return TransactionCancellation.mapOrCancel(
                actions.size(), i -> mapper.apply(actions.get(i)));
    }
}
