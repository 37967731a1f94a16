package coterie.dynamodb.operation;

import static java.util.Objects.requireNonNull;

import coterie.cluster.metadata.Grant.Role;
import coterie.dynamodb.request.Parameters;
import coterie.dynamodb.store.Futures;
import coterie.dynamodb.store.Mutation;
import coterie.dynamodb.store.Scope;
import coterie.dynamodb.store.Store;
import coterie.dynamodb.table.NoOpTableOptions;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.ErrorType;
import coterie.ring.Key;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * One request in progress.
 *
 * @param request its parameters, already validated against the operation's shape
 * @param hasRole whether the caller has a role on a table
 */
public record Invocation(
        JsonNode request,
        Store store,
        Scope scope,
        NoOpTableOptions noOpOptions,
        String host,
        String caller,
        BiPredicate<Role, String> hasRole,
        Consumer<Runnable> auditLogger,
        TableUse.Listener onUse) {

    /**
     * Completes once the request is written to the audit log, so that it is recorded even if the
     * node then crashes.
     */
    CompletableFuture<Void> writeAuditLog() {
        CompletableFuture<Void> logged = new CompletableFuture<>();
        auditLogger.accept(() -> store.loop().post(() -> logged.complete(null)));
        return logged;
    }

    /** Returns the table's name if the caller has the role on it. */
    String authorize(Role role, String nameOrArn) {
        String name = Parameters.tableName(nameOrArn);
        if (!hasRole.test(role, name)) {
            throw new DynamoException(
                    ErrorType.ACCESS_DENIED,
                    DynamoException.formatMessage(
                            "User: {} is not authorized: the request needs the role {} on the table {}",
                            caller.isEmpty() ? "anonymous" : caller,
                            role,
                            name));
        }
        return name;
    }

    /** Checks a read against its table, reports it, and returns the key to read. */
    Key prepare(ReadAction action, Table table) {
        Key key = action.validatedStorageKey(table);
        onUse.accept(TableUse.of(table, TableUse.Kind.READ, key, action.key()));
        return key;
    }

    /** Checks a write against its table, and reports it. */
    Mutation prepare(WriteAction action, Table table, CapacityUsage usage) {
        Mutation mutation = action.toMutation(table, usage);
        onUse.accept(TableUse.of(table, TableUse.Kind.WRITE, mutation.key(), action.attributes()));
        return mutation;
    }

    /** The {@code TableName} as it was sent. */
    String tableName() {
        return request.path("TableName").asString();
    }

    CompletableFuture<Table> authorizeAndLoadTable(Role role) {
        return store.catalog()
                .get(
                        scope,
                        authorize(role, tableName()),
                        request.path("IndexName").stringValue(null));
    }

    /** Loads several tables, and returns a lookup by these names. */
    CompletableFuture<Function<String, Table>> authorizeAndLoadTables(
            Role role, Stream<String> names) {
        List<String> distinct = names.distinct().toList();
        distinct.forEach(name -> authorize(role, name));
        Map<String, Table> tables = new HashMap<>();
        return Futures.forEach(
                        distinct,
                        name ->
                                store.catalog()
                                        .get(scope, Parameters.tableName(name), null)
                                        .thenAccept(table -> tables.put(name, table)))
                .thenApply(_ -> name -> requireNonNull(tables.get(name)));
    }
}
