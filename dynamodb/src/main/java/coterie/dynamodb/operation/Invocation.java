package coterie.dynamodb.operation;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.dynamodb.request.Parameters;
import coterie.dynamodb.store.Futures;
import coterie.dynamodb.store.Scope;
import coterie.dynamodb.store.Store;
import coterie.dynamodb.table.EchoedOptions;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.ErrorType;
import coterie.replication.membership.metadata.Grant.Role;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * One request in progress.
 *
 * @param request its parameters, whose form has been checked
 * @param isAllowed whether the caller has a role on a table
 */
public record Invocation(
        JsonNode request,
        Store store,
        Scope scope,
        EchoedOptions options,
        String host,
        String caller,
        BiPredicate<Role, String> isAllowed,
        Consumer<Runnable> auditStart) {

    /** Completes once the audit log has the authorized request, so that a crash cannot hide it. */
    CompletableFuture<Void> audit() {
        CompletableFuture<Void> logged = new CompletableFuture<>();
        auditStart.accept(() -> store.loop().post(() -> logged.complete(null)));
        return logged;
    }

    /** Returns the table's name if the caller has the role on it. */
    String authorize(Role role, String nameOrArn) {
        String name = Parameters.tableName(nameOrArn);
        if (!isAllowed.test(role, name)) {
            throw new DynamoException(
                    ErrorType.ACCESS_DENIED,
                    DynamoException.fill(
                            "User: {} is not authorized: the request needs the role {} on the table {}",
                            caller.isEmpty() ? "anonymous" : caller,
                            role,
                            name));
        }
        return name;
    }

    /** The {@code TableName} as it was sent. */
    String tableName() {
        return request.path("TableName").asText();
    }

    CompletableFuture<Table> table(Role role) {
        return store.catalog()
                .get(scope, authorize(role, tableName()), request.path("IndexName").textValue());
    }

    /** Loads several tables, and returns a lookup by these names. */
    CompletableFuture<Function<String, Table>> tables(Role role, Stream<String> names) {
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
