package coterie.dynamodb.operation;

import static coterie.dynamodb.value.DynamoException.validation;
import static java.util.concurrent.CompletableFuture.completedFuture;

import coterie.cluster.metadata.Grant.Role;
import coterie.dynamodb.request.Parameters;
import coterie.dynamodb.store.Catalog;
import coterie.dynamodb.store.Futures;
import coterie.dynamodb.store.Loop;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.table.TableChanges;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.ErrorType;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The operations on tables and their settings. They bypass the cache of descriptions. */
final class TableOperations {
    private static final int MAX_LISTED_TABLES = 100;

    private TableOperations() {}

    static CompletableFuture<ObjectNode> create(Invocation call) {
        Loop loop = call.store().loop();
        Table baseTable =
                TableChanges.create(
                        call.authorize(Role.ADMIN, call.tableName()),
                        call.request(),
                        loop.wallMillis(),
                        loop.random());
        Table table = call.noOpOptions().setEncryption(baseTable, call.request());
        return call.store()
                .catalog()
                .create(call.scope(), table)
                .thenApply(_ -> response("TableDescription", description(call, table)));
    }

    static CompletableFuture<ObjectNode> describe(Invocation call) {
        return readTable(call, call.tableName())
                .thenCompose(table -> withItemCounts(call, table))
                .thenApply(table -> response("Table", description(call, table)));
    }

    private static CompletableFuture<Table> withItemCounts(Invocation call, Table table) {
        return call.store()
                .itemCounter()
                .refresh(call.scope(), table)
                .thenCompose(isCounted ->
                        isCounted ? readTable(call, table.name()) : completedFuture(table));
    }

    static CompletableFuture<ObjectNode> update(Invocation call) {
        Loop loop = call.store().loop();
        TableChanges.checkUpdate(call.request());
        UnaryOperator<Table> edit =
                table ->
                        TableChanges.update(
                                call.noOpOptions().setEncryption(table, call.request()),
                                call.request(),
                                loop.wallMillis(),
                                loop.random());
        return changeTable(call, call.tableName(), edit)
                .thenApply(changed -> {
                    JsonNode description = TableChanges.describe(changed.before(), changed.after());
                    return response(
                            "TableDescription",
                            call.noOpOptions().describe(changed.after(), description));
                });
    }

    static CompletableFuture<ObjectNode> delete(Invocation call) {
        String name = call.authorize(Role.ADMIN, call.tableName());
        return call.writeAuditLog()
                .thenCompose(_ -> call.store().catalog().delete(call.scope(), name))
                .thenApply(table -> response("TableDescription", description(call, table)));
    }

    static CompletableFuture<ObjectNode> list(Invocation call) {
        int limit = call.request().path("Limit").asInt(MAX_LISTED_TABLES);
        String after = call.request().path("ExclusiveStartTableName").stringValue(null);
        return call.store()
                .catalog()
                .list(
                        call.scope(),
                        after == null ? null : Parameters.tableName(after),
                        limit + 1,
                        name -> call.hasRole().test(Role.READ, name))
                .thenApply(names -> {
                    ObjectNode response = DynamoJson.object();
                    names.stream().limit(limit).forEach(response.putArray("TableNames")::add);
                    return names.size() > limit
                            ? response.put("LastEvaluatedTableName", names.get(limit - 1))
                            : response;
                });
    }

    static CompletableFuture<ObjectNode> updateTimeToLive(Invocation call) {
        JsonNode specification = call.request().get("TimeToLiveSpecification");
        String attribute = specification.path("AttributeName").asString();
        boolean isEnabled = specification.path("Enabled").asBoolean();
        return call.scope()
                .awaitExpiryTime()
                .thenCompose(now ->
                        changeTable(
                                call,
                                call.tableName(),
                                table ->
                                        TableChanges.setTimeToLive(
                                                table, attribute, isEnabled, now)))
                .thenCompose(
                        _ -> isEnabled ? Futures.done() : call.store().catalog().awaitCacheExpiry())
                .thenApply(_ -> response("TimeToLiveSpecification", specification));
    }

    static CompletableFuture<ObjectNode> describeTimeToLive(Invocation call) {
        return readTable(call, call.tableName())
                .thenCompose(table -> timeToLiveStatus(call, table))
                .thenApply(status -> response("TimeToLiveDescription", status));
    }

    private static CompletableFuture<ObjectNode> timeToLiveStatus(Invocation call, Table table) {
        String attribute = table.timeToLiveAttribute();
        ObjectNode status = DynamoJson.object();
        if (attribute != null) {
            return completedFuture(
                    status.put("TimeToLiveStatus", "ENABLED").put("AttributeName", attribute));
        }
        return call.store()
                .catalog()
                .isDisablingTimeToLive(call.scope(), table)
                .thenApply(isDisabling ->
                        status.put("TimeToLiveStatus", isDisabling ? "DISABLING" : "DISABLED"));
    }

    static CompletableFuture<ObjectNode> tag(Invocation call) {
        JsonNode tags = call.request().get("Tags");
        if (tags.isEmpty()) {
            throw validation("Atleast one Tag needs to be provided as Input.");
        }
        return changeTable(call, arn(call), table -> TableChanges.tag(table, tags))
                .thenApply(_ -> DynamoJson.object());
    }

    static CompletableFuture<ObjectNode> untag(Invocation call) {
        JsonNode keys = call.request().get("TagKeys");
        if (keys.isEmpty()) {
            throw validation("Atleast one Tag Key needs to be provided as Input.");
        }
        return changeTable(call, arn(call), table -> TableChanges.untag(table, keys))
                .thenApply(_ -> DynamoJson.object());
    }

    static CompletableFuture<ObjectNode> listTags(Invocation call) {
        return readTable(call, arn(call))
                .thenApply(table -> {
                    ArrayNode tags = DynamoJson.array();
                    table.tags()
                            .forEachEntry((key, value) ->
                                    tags.addObject().put("Key", key).set("Value", value));
                    return response("Tags", tags);
                });
    }

    static CompletableFuture<ObjectNode> describeContinuousBackups(Invocation call) {
        return backupsResponse(call, readTable(call, call.tableName()));
    }

    static CompletableFuture<ObjectNode> updateContinuousBackups(Invocation call) {
        UnaryOperator<Table> edit = table -> call.noOpOptions().setRecovery(table, call.request());
        return backupsResponse(
                call,
                changeTable(call, call.tableName(), edit).thenApply(Catalog.TableChange::after));
    }

    /** The operations on backups have their own error for a missing table. */
    private static CompletableFuture<ObjectNode> backupsResponse(
            Invocation call, CompletableFuture<Table> table) {
        return table.thenApply(call.noOpOptions()::describeBackups)
                .thenApply(backups -> response("ContinuousBackupsDescription", backups))
                .exceptionally(failure -> {
                    DynamoException error = Futures.asError(failure);
                    throw error.type() == ErrorType.RESOURCE_NOT_FOUND
                            ? new DynamoException(
                                    ErrorType.TABLE_NOT_FOUND,
                                    "Table not found: " + Parameters.tableName(call.tableName()))
                            : error;
                });
    }

    static CompletableFuture<ObjectNode> describeEndpoints(Invocation call) {
        return completedFuture(
                response(
                        "Endpoints",
                        DynamoJson.array()
                                .add(
                                        DynamoJson.object()
                                                .put("Address", call.host())
                                                .put("CachePeriodInMinutes", 1_440))));
    }

    /** DynamoDB's default quotas, which are not enforced. */
    static CompletableFuture<ObjectNode> describeLimits() {
        return completedFuture(
                DynamoJson.object()
                        .put("AccountMaxReadCapacityUnits", 80_000)
                        .put("AccountMaxWriteCapacityUnits", 80_000)
                        .put("TableMaxReadCapacityUnits", 40_000)
                        .put("TableMaxWriteCapacityUnits", 40_000));
    }

    private static JsonNode description(Invocation call, Table table) {
        return call.noOpOptions().describe(table, table.description());
    }

    static String arn(Invocation call) {
        String arn = call.request().path("ResourceArn").asString();
        if (Parameters.tableName(arn).equals(arn)) {
            throw validation("Invalid TableArn: Invalid ResourceArn provided as input {}", arn);
        }
        return arn;
    }

    static CompletableFuture<Table> readTable(Invocation call, String nameOrArn) {
        String name = call.authorize(Role.READ, nameOrArn);
        return call.store()
                .catalog()
                .read(call.scope(), name)
                .thenApply(table -> table.orElseThrow(() -> Catalog.notFound(name)));
    }

    private static CompletableFuture<Catalog.TableChange> changeTable(
            Invocation call, String nameOrArn, UnaryOperator<Table> edit) {
        String name = call.authorize(Role.ADMIN, nameOrArn);
        return call.store()
                .catalog()
                .change(call.scope(), name, edit)
                .thenApply(changed -> {
                    if (changed.before().isDeleting()) {
                        throw new DynamoException(
                                ErrorType.RESOURCE_IN_USE,
                                "Attempt to change a resource which is still in use: Table is being deleted: "
                                        + name);
                    }
                    return changed;
                });
    }

    private static ObjectNode response(String field, JsonNode value) {
        return DynamoJson.object().set(field, value);
    }
}
