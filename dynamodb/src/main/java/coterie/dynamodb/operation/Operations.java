package coterie.dynamodb.operation;

import coterie.dynamodb.expression.Expressions;
import coterie.dynamodb.request.Shape;
import coterie.dynamodb.request.Shapes;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.ErrorType;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/** The supported operations. */
public final class Operations {
    private static final String TARGET_PREFIX = "DynamoDB_20120810.";

    /** An operation's parameters and implementation. */
    public record Operation(
            String name,
            Shape.Struct shape,
            Function<Invocation, CompletableFuture<ObjectNode>> handler) {}

    private static final List<Operation> IMPLEMENTED =
            List.of(
                    new Operation("GetItem", Shapes.GET_ITEM, ItemOperations::get),
                    new Operation(
                            "PutItem",
                            Shapes.PUT_ITEM,
                            call -> ItemOperations.write(call, WriteAction.Kind.PUT)),
                    new Operation(
                            "UpdateItem",
                            Shapes.UPDATE_ITEM,
                            call -> ItemOperations.write(call, WriteAction.Kind.UPDATE)),
                    new Operation(
                            "DeleteItem",
                            Shapes.DELETE_ITEM,
                            call -> ItemOperations.write(call, WriteAction.Kind.DELETE)),
                    new Operation(
                            "Query",
                            Shapes.QUERY,
                            call -> PageOperation.run(call, Expressions.RequestKind.QUERY)),
                    new Operation(
                            "Scan",
                            Shapes.SCAN,
                            call -> PageOperation.run(call, Expressions.RequestKind.SCAN)),
                    new Operation(
                            "BatchGetItem",
                            Shapes.BATCH_GET_ITEM,
                            call -> new BatchOperation(call).get()),
                    new Operation(
                            "BatchWriteItem",
                            Shapes.BATCH_WRITE_ITEM,
                            call -> new BatchOperation(call).write()),
                    new Operation(
                            "TransactGetItems",
                            Shapes.TRANSACT_GET_ITEMS,
                            TransactionOperations::get),
                    new Operation(
                            "TransactWriteItems",
                            Shapes.TRANSACT_WRITE_ITEMS,
                            TransactionOperations::write),
                    new Operation("CreateTable", Shapes.CREATE_TABLE, TableOperations::create),
                    new Operation("DescribeTable", Shapes.TABLE, TableOperations::describe),
                    new Operation("UpdateTable", Shapes.UPDATE_TABLE, TableOperations::update),
                    new Operation("DeleteTable", Shapes.TABLE, TableOperations::delete),
                    new Operation("ListTables", Shapes.LIST_TABLES, TableOperations::list),
                    new Operation(
                            "UpdateTimeToLive",
                            Shapes.UPDATE_TIME_TO_LIVE,
                            TableOperations::updateTimeToLive),
                    new Operation(
                            "DescribeTimeToLive",
                            Shapes.TABLE,
                            TableOperations::describeTimeToLive),
                    new Operation("TagResource", Shapes.TAG_RESOURCE, TableOperations::tag),
                    new Operation("UntagResource", Shapes.UNTAG_RESOURCE, TableOperations::untag),
                    new Operation("ListTagsOfResource", Shapes.RESOURCE, TableOperations::listTags),
                    new Operation(
                            "DescribeContinuousBackups",
                            Shapes.TABLE,
                            TableOperations::describeContinuousBackups),
                    new Operation(
                            "UpdateContinuousBackups",
                            Shapes.UPDATE_CONTINUOUS_BACKUPS,
                            TableOperations::updateContinuousBackups),
                    new Operation(
                            "DescribeEndpoints", Shapes.NONE, TableOperations::describeEndpoints),
                    new Operation(
                            "DescribeLimits", Shapes.NONE, _ -> TableOperations.describeLimits()));

    public static final List<Operation> ALL =
            Stream.concat(IMPLEMENTED.stream(), UnsupportedFeatureStubs.operations()).toList();

    private static final Map<String, Operation> BY_TARGET =
            ALL.stream()
                    .collect(
                            Collectors.toUnmodifiableMap(
                                    operation -> TARGET_PREFIX + operation.name(),
                                    operation -> operation));

    private Operations() {}

    /** The operation that an {@code X-Amz-Target} header names. */
    public static Operation of(String target) {
        Operation operation = BY_TARGET.get(target);
        if (operation == null) {
            throw new DynamoException(
                    ErrorType.UNKNOWN_OPERATION,
                    DynamoException.formatMessage(
                            "Coterie does not support the operation {}", target));
        }
        return operation;
    }
}
