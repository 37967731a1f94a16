package coterie.dynamodb;

import static coterie.dynamodb.Requests.errorName;
import static coterie.dynamodb.Requests.json;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.Grant;
import coterie.cluster.metadata.Grant.Role;
import coterie.dynamodb.operation.Operations;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** Each operation on a table needs exactly its role on that table. */
class RolesTest {
    private static final String TABLE = "TableName:'tbl'";
    private static final String ARN = "ResourceArn:'arn:aws:dynamodb:eu-west-1:1:table/tbl'";
    private static final String ID = "{id:{S:'k'}}";
    private static final String KEY = TABLE + ", Key:" + ID;

    record Case(Role role, String operation, String fields) {}

    static final List<Case> CASES =
            List.of(
                    new Case(Role.READ, "GetItem", KEY),
                    new Case(Role.READ, "Scan", TABLE),
                    new Case(
                            Role.READ,
                            "Query",
                            TABLE
                                    + ", KeyConditionExpression:'id = :k',"
                                    + " ExpressionAttributeValues:{':k':{S:'k'}}"),
                    new Case(Role.READ, "BatchGetItem", "RequestItems:{tbl:{Keys:[" + ID + "]}}"),
                    new Case(Role.READ, "TransactGetItems", transaction("Get", KEY)),
                    new Case(
                            Role.READ,
                            "TransactWriteItems",
                            transaction(
                                    "ConditionCheck",
                                    KEY + ", ConditionExpression:'attribute_not_exists(id)'")),
                    new Case(Role.READ, "DescribeTable", TABLE),
                    new Case(Role.READ, "DescribeTimeToLive", TABLE),
                    new Case(Role.READ, "DescribeContinuousBackups", TABLE),
                    new Case(Role.READ, "DescribeContributorInsights", TABLE),
                    new Case(Role.READ, "DescribeKinesisStreamingDestination", TABLE),
                    new Case(Role.READ, "ListTagsOfResource", ARN),
                    new Case(Role.READ, "GetResourcePolicy", ARN),
                    new Case(Role.WRITE, "PutItem", TABLE + ", Item:" + ID),
                    new Case(Role.WRITE, "UpdateItem", KEY),
                    new Case(Role.WRITE, "DeleteItem", KEY),
                    new Case(
                            Role.WRITE,
                            "BatchWriteItem",
                            "RequestItems:{tbl:[{DeleteRequest:{Key:" + ID + "}}]}"),
                    new Case(Role.WRITE, "TransactWriteItems", transaction("Delete", KEY)),
                    new Case(
                            Role.ADMIN,
                            "CreateTable",
                            Requests.table("tbl").toString().replaceAll("^.|.$", "")),
                    new Case(Role.ADMIN, "UpdateTable", TABLE + ", DeletionProtectionEnabled:true"),
                    new Case(Role.ADMIN, "DeleteTable", TABLE),
                    new Case(
                            Role.ADMIN,
                            "UpdateTimeToLive",
                            TABLE + ", TimeToLiveSpecification:{Enabled:true, AttributeName:'t'}"),
                    new Case(
                            Role.ADMIN,
                            "UpdateContinuousBackups",
                            TABLE
                                    + ", PointInTimeRecoverySpecification:"
                                    + "{PointInTimeRecoveryEnabled:false}"),
                    new Case(Role.ADMIN, "TagResource", ARN + ", Tags:[{Key:'a', Value:'b'}]"),
                    new Case(Role.ADMIN, "UntagResource", ARN + ", TagKeys:['a']"));

    private static String transaction(String action, String fields) {
        return "TransactItems:[{" + action + ":{" + fields + "}}]";
    }

    @ParameterizedTest
    @FieldSource("CASES")
    void operationNeedsItsRole(Case request) {
        FakeDynamoCluster cluster = new FakeDynamoCluster();
        cluster.callSuccessfully("CreateTable", Requests.table("tbl"));

        for (String text : List.of("admin:other", "read:tbl", "write:tbl", "admin:tbl")) {
            Grant grant = Grant.parse(text);
            cluster.isAllowed = grant::allows;
            String error = errorName(cluster.call(request.operation, json("{$}", request.fields)));

            assertThat(error.equals("AccessDeniedException"))
                    .as("is denied with %s, error '%s'", grant, error)
                    .isNotEqualTo(grant.allows(request.role, "tbl"));
        }
    }

    @Test
    void everyOperationOnATableHasACase() {
        assertThat(Operations.ALL)
                .map(Operations.Operation::name)
                .filteredOn(name -> CASES.stream().noneMatch(each -> each.operation.equals(name)))
                .containsExactlyInAnyOrder(
                        "ListTables",
                        "DescribeEndpoints",
                        "DescribeLimits",
                        "ListBackups",
                        "ListExports",
                        "ListImports",
                        "ListGlobalTables",
                        "ListContributorInsights",
                        "DescribeBackup",
                        "DescribeExport",
                        "DescribeImport",
                        "DescribeGlobalTable",
                        "DescribeGlobalTableSettings",
                        "DescribeTableReplicaAutoScaling");
    }
}
