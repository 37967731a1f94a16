package coterie.dynamodb.operation;

import coterie.cluster.metadata.Grant.Role;
import java.util.concurrent.CompletableFuture;
import tools.jackson.databind.node.ObjectNode;

/** {@code GetItem}, {@code PutItem}, {@code UpdateItem} and {@code DeleteItem}. */
final class ItemOperations {
    private ItemOperations() {}

    /**
     * Reads are always consistent, because a single replica could return a write that later fails.
     * {@code ConsistentRead} affects only the reported capacity.
     */
    static CompletableFuture<ObjectNode> get(Invocation call) {
        ReadAction action = ReadAction.parse(call.request());
        return call.authorizeAndLoadTable(Role.READ)
                .thenCompose(table ->
                        call.store().read(call.scope(), table, call.prepare(action, table)))
                .thenApply(stored -> {
                    CapacityUsage usage = new CapacityUsage(call.request());
                    usage.recordRead(
                            action.tableName(),
                            null,
                            stored.item().sizeBytes(),
                            call.request().path("ConsistentRead").asBoolean());
                    return usage.addTo(action.response(stored.item()));
                });
    }

    static CompletableFuture<ObjectNode> write(Invocation call, WriteAction.Kind kind) {
        WriteAction action = WriteAction.parse(kind, call.tableName(), call.request());
        CapacityUsage usage = new CapacityUsage(call.request());
        return call.authorizeAndLoadTable(Role.WRITE)
                .thenCompose(table ->
                        call.store()
                                .write(call.scope(), call.prepare(action, table, usage))
                                .thenApply(change -> {
                                    usage.recordWrite(
                                            action.tableName(), table, action.attributes(), change);
                                    return usage.addTo(action.response(change));
                                }));
    }
}
