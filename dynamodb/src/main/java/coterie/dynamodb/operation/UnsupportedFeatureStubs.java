package coterie.dynamodb.operation;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import coterie.dynamodb.operation.Operations.Operation;
import coterie.dynamodb.request.Shape;
import coterie.dynamodb.request.Shapes;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.ErrorType;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/**
 * Read-only operations on features that Coterie lacks. Tools call them for every table, so they
 * respond as DynamoDB does when the feature is not in use.
 */
final class UnsupportedFeatureStubs {
    private UnsupportedFeatureStubs() {}

    static Stream<Operation> operations() {
        return Stream.of(
                emptyList("ListBackups", Shapes.LIST_BACKUPS, "BackupSummaries"),
                emptyList("ListExports", Shapes.LIST_EXPORTS, "ExportSummaries"),
                emptyList("ListImports", Shapes.LIST_IMPORTS, "ImportSummaryList"),
                emptyList("ListGlobalTables", Shapes.LIST_GLOBAL_TABLES, "GlobalTables"),
                emptyList(
                        "ListContributorInsights",
                        Shapes.LIST_INSIGHTS,
                        "ContributorInsightsSummaries"),
                notFound("DescribeBackup", Shapes.BACKUP, ErrorType.BACKUP_NOT_FOUND, "backups"),
                notFound("DescribeExport", Shapes.EXPORT, ErrorType.EXPORT_NOT_FOUND, "exports"),
                notFound("DescribeImport", Shapes.IMPORT, ErrorType.IMPORT_NOT_FOUND, "imports"),
                notFound(
                        "DescribeGlobalTable",
                        Shapes.GLOBAL_TABLE,
                        ErrorType.GLOBAL_TABLE_NOT_FOUND,
                        "global tables"),
                notFound(
                        "DescribeGlobalTableSettings",
                        Shapes.GLOBAL_TABLE,
                        ErrorType.GLOBAL_TABLE_NOT_FOUND,
                        "global tables"),
                notFound(
                        "DescribeTableReplicaAutoScaling",
                        Shapes.TABLE,
                        ErrorType.RESOURCE_NOT_FOUND,
                        "global tables"),
                new Operation(
                        "GetResourcePolicy",
                        Shapes.RESOURCE,
                        UnsupportedFeatureStubs::getResourcePolicy),
                new Operation(
                        "DescribeContributorInsights",
                        Shapes.TABLE_OR_INDEX,
                        UnsupportedFeatureStubs::describeContributorInsights),
                new Operation(
                        "DescribeKinesisStreamingDestination",
                        Shapes.TABLE,
                        UnsupportedFeatureStubs::describeKinesisDestinations));
    }

    private static Operation emptyList(String name, Shape.Struct shape, String field) {
        return new Operation(
                name,
                shape,
                _ -> completedFuture(DynamoJson.object().set(field, DynamoJson.array())));
    }

    private static Operation notFound(
            String name, Shape.Struct shape, ErrorType type, String feature) {
        return new Operation(name, shape, _ -> failAsNotFound(type, feature));
    }

    private static CompletableFuture<ObjectNode> failAsNotFound(ErrorType type, String feature) {
        return failedFuture(
                new DynamoException(type, "Not found: Coterie's DynamoDB API has no " + feature));
    }

    private static CompletableFuture<ObjectNode> getResourcePolicy(Invocation call) {
        return TableOperations.readTable(call, TableOperations.arn(call))
                .thenCompose(
                        _ -> failAsNotFound(ErrorType.POLICY_NOT_FOUND, "resource-based policies"));
    }

    private static CompletableFuture<ObjectNode> describeContributorInsights(Invocation call) {
        String index = call.request().path("IndexName").stringValue(null);
        return TableOperations.readTable(call, call.tableName())
                .thenApply(table -> {
                    if (index != null && table.index(index) == null) {
                        throw new DynamoException(
                                ErrorType.RESOURCE_NOT_FOUND,
                                "Requested resource not found: Index: " + index + " not found");
                    }
                    ObjectNode response =
                            DynamoJson.object()
                                    .put("TableName", table.name())
                                    .put("ContributorInsightsStatus", "DISABLED");
                    return index == null ? response : response.put("IndexName", index);
                });
    }

    private static CompletableFuture<ObjectNode> describeKinesisDestinations(Invocation call) {
        return TableOperations.readTable(call, call.tableName())
                .thenApply(table ->
                        DynamoJson.object()
                                .put("TableName", table.name())
                                .set("KinesisDataStreamDestinations", DynamoJson.array()));
    }
}
