package coterie.dynamodb.request;

import static coterie.dynamodb.request.Shape.Simple.ATTRIBUTE_VALUE;
import static coterie.dynamodb.request.Shape.Simple.BOOLEAN;
import static coterie.dynamodb.request.Shape.Simple.INDEX_NAME;
import static coterie.dynamodb.request.Shape.Simple.ITEM;
import static coterie.dynamodb.request.Shape.Simple.TABLE_NAME;

import coterie.dynamodb.request.Shape.Integral;
import coterie.dynamodb.request.Shape.ListOf;
import coterie.dynamodb.request.Shape.MapOf;
import coterie.dynamodb.request.Shape.Struct;
import coterie.dynamodb.request.Shape.Text;
import java.util.List;
import java.util.Map;

/**
 * The supported parameters of each operation. Any other parameter is rejected with an error that
 * names it.
 */
public final class Shapes {
    private static final int UNBOUNDED = Integer.MAX_VALUE;
    private static final Shape TEXT = new Text(0, UNBOUNDED);
    private static final Shape ATTRIBUTE_NAME = new Text(0, 65_535);
    private static final Shape KEY_NAME = new Text(1, 255);

    public static final Struct NONE = new Struct(Map.of());
    public static final Struct TABLE = required("TableName", TABLE_NAME);

    private static final Struct KEY = TABLE.required("Key", ITEM);
    private static final Struct CAPACITY =
            optional("ReturnConsumedCapacity", choice("INDEXES TOTAL NONE"));
    private static final Struct METRICS =
            optional("ReturnItemCollectionMetrics", choice("SIZE NONE"));
    private static final Struct NAMES = optional("ExpressionAttributeNames", map(ATTRIBUTE_NAME));
    private static final Struct VALUES =
            optional("ExpressionAttributeValues", map(ATTRIBUTE_VALUE));
    private static final Struct PROJECTION = NAMES.optional("ProjectionExpression", TEXT);
    private static final Struct READ =
            PROJECTION
                    .optional("AttributesToGet", new ListOf(ATTRIBUTE_NAME, 1, UNBOUNDED))
                    .optional("ConsistentRead", BOOLEAN);
    private static final Struct CONDITION =
            NAMES.and(VALUES)
                    .optional("ConditionExpression", TEXT)
                    .optional("ReturnValuesOnConditionCheckFailure", choice("ALL_OLD NONE"));
    private static final Shape OPERATOR =
            choice("IN NULL BETWEEN LT NOT_CONTAINS EQ GT NOT_NULL NE LE BEGINS_WITH GE CONTAINS");
    private static final Struct COMPARISON =
            optional("AttributeValueList", list(ATTRIBUTE_VALUE))
                    .required("ComparisonOperator", OPERATOR);
    private static final Struct EXPECTATION =
            COMPARISON
                    .optional("ComparisonOperator", OPERATOR)
                    .optional("Value", ATTRIBUTE_VALUE)
                    .optional("Exists", BOOLEAN);
    private static final Struct CONDITIONAL_OPERATOR =
            optional("ConditionalOperator", choice("OR AND"));
    private static final Struct WRITE =
            CONDITION
                    .and(CONDITIONAL_OPERATOR)
                    .optional("Expected", map(EXPECTATION))
                    .optional(
                            "ReturnValues", choice("ALL_NEW UPDATED_OLD ALL_OLD NONE UPDATED_NEW"))
                    .and(METRICS);
    private static final Struct QUERY_OR_SCAN =
            optional(
                            "Select",
                            choice(
                                    "SPECIFIC_ATTRIBUTES COUNT ALL_ATTRIBUTES ALL_PROJECTED_ATTRIBUTES"))
                    .optional("IndexName", INDEX_NAME)
                    .and(CAPACITY)
                    .and(TABLE)
                    .and(CONDITIONAL_OPERATOR)
                    .and(READ)
                    .and(VALUES)
                    .optional("Limit", new Integral(1, UNBOUNDED))
                    .optional("ExclusiveStartKey", ITEM)
                    .optional("FilterExpression", TEXT);

    public static final Struct GET_ITEM = CAPACITY.and(READ).and(KEY);
    public static final Struct PUT_ITEM = CAPACITY.and(TABLE).required("Item", ITEM).and(WRITE);
    public static final Struct DELETE_ITEM = CAPACITY.and(TABLE).and(WRITE).and(KEY);
    public static final Struct UPDATE_ITEM =
            CAPACITY.and(TABLE)
                    .and(METRICS)
                    .and(DELETE_ITEM)
                    .optional("UpdateExpression", TEXT)
                    .optional(
                            "AttributeUpdates",
                            map(
                                    optional("Value", ATTRIBUTE_VALUE)
                                            .optional("Action", choice("ADD DELETE PUT"))));
    public static final Struct QUERY =
            QUERY_OR_SCAN
                    .optional("QueryFilter", map(COMPARISON))
                    .optional("KeyConditions", map(COMPARISON))
                    .optional("KeyConditionExpression", TEXT)
                    .optional("ScanIndexForward", BOOLEAN);
    public static final Struct SCAN =
            QUERY_OR_SCAN
                    .optional("ScanFilter", map(COMPARISON))
                    .optional("TotalSegments", new Integral(1, 1_000_000))
                    .optional("Segment", new Integral(0, 999_999));

    private static final Struct BATCH_READS = required("Keys", new ListOf(ITEM, 1, 100)).and(READ);
    private static final Struct BATCH_WRITE =
            optional("DeleteRequest", required("Key", ITEM))
                    .optional("PutRequest", required("Item", ITEM));
    private static final Struct TRANSACT_WRITE_ACTION =
            optional("ConditionCheck", KEY.and(CONDITION).required("ConditionExpression", TEXT))
                    .optional("Put", TABLE.required("Item", ITEM).and(CONDITION))
                    .optional("Delete", KEY.and(CONDITION))
                    .optional("Update", KEY.and(CONDITION).required("UpdateExpression", TEXT));

    public static final Struct BATCH_GET_ITEM =
            CAPACITY.required("RequestItems", new MapOf(TABLE_NAME, BATCH_READS, 1, 100));
    public static final Struct BATCH_WRITE_ITEM =
            CAPACITY.and(METRICS)
                    .required(
                            "RequestItems",
                            new MapOf(TABLE_NAME, new ListOf(BATCH_WRITE, 1, 25), 1, 25));
    public static final Struct TRANSACT_GET_ITEMS =
            CAPACITY.required(
                    "TransactItems", new ListOf(required("Get", KEY.and(PROJECTION)), 1, 100));
    public static final Struct TRANSACT_WRITE_ITEMS =
            CAPACITY.and(METRICS)
                    .required("TransactItems", new ListOf(TRANSACT_WRITE_ACTION, 1, 100))
                    .optional("ClientRequestToken", new Text(1, 36));

    private static final Shape CAPACITY_UNITS = new Integral(1, Long.MAX_VALUE);
    private static final Shape ON_DEMAND_LIMIT = new Integral(-1, Long.MAX_VALUE);
    private static final Struct THROUGHPUT =
            optional(
                            "ProvisionedThroughput",
                            required("WriteCapacityUnits", CAPACITY_UNITS)
                                    .required("ReadCapacityUnits", CAPACITY_UNITS))
                    .optional(
                            "OnDemandThroughput",
                            optional("MaxReadRequestUnits", ON_DEMAND_LIMIT)
                                    .optional("MaxWriteRequestUnits", ON_DEMAND_LIMIT))
                    .optional(
                            "WarmThroughput",
                            optional("ReadUnitsPerSecond", CAPACITY_UNITS)
                                    .optional("WriteUnitsPerSecond", CAPACITY_UNITS));
    private static final Shape ATTRIBUTE_DEFINITIONS =
            list(required("AttributeName", KEY_NAME).required("AttributeType", choice("B N S")));
    private static final Shape KEY_ELEMENT =
            required("AttributeName", KEY_NAME).required("KeyType", choice("HASH RANGE"));
    private static final Shape KEY_SCHEMA = new ListOf(KEY_ELEMENT, 1, 2);
    private static final Struct INDEX = required("IndexName", INDEX_NAME);
    private static final Struct NEW_INDEX =
            INDEX.required("KeySchema", KEY_SCHEMA)
                    .required(
                            "Projection",
                            optional("ProjectionType", choice("ALL INCLUDE KEYS_ONLY"))
                                    .optional("NonKeyAttributes", new ListOf(KEY_NAME, 1, 20)));
    private static final Struct GLOBAL_INDEX =
            NEW_INDEX.required("KeySchema", new ListOf(KEY_ELEMENT, 1, 8)).and(THROUGHPUT);
    private static final Shape TAG_KEY = new Text(1, 128);
    private static final Shape TAGS =
            list(required("Key", TAG_KEY).required("Value", new Text(0, 256)));
    private static final Struct SETTINGS =
            TABLE.optional("BillingMode", choice("PROVISIONED PAY_PER_REQUEST"))
                    .and(THROUGHPUT)
                    .optional("TableClass", choice("STANDARD STANDARD_INFREQUENT_ACCESS"))
                    .optional("DeletionProtectionEnabled", BOOLEAN)
                    .optional(
                            "StreamSpecification",
                            required("StreamEnabled", BOOLEAN).optional("StreamViewType", TEXT))
                    .optional(
                            "SSESpecification",
                            optional("Enabled", BOOLEAN)
                                    .optional("SSEType", choice("AES256 KMS"))
                                    .optional("KMSMasterKeyId", new Text(0, 2_048)));

    public static final Struct CREATE_TABLE =
            required("AttributeDefinitions", ATTRIBUTE_DEFINITIONS)
                    .and(SETTINGS)
                    .required("KeySchema", KEY_SCHEMA)
                    .optional("LocalSecondaryIndexes", list(NEW_INDEX))
                    .optional("GlobalSecondaryIndexes", list(GLOBAL_INDEX))
                    .optional("Tags", TAGS);
    public static final Struct UPDATE_TABLE =
            SETTINGS.optional("AttributeDefinitions", ATTRIBUTE_DEFINITIONS)
                    .optional(
                            "GlobalSecondaryIndexUpdates",
                            list(
                                    optional("Update", INDEX.and(THROUGHPUT))
                                            .optional("Create", GLOBAL_INDEX)
                                            .optional("Delete", INDEX)));
    public static final Struct LIST_TABLES =
            optional("Limit", new Integral(1, 100)).optional("ExclusiveStartTableName", TABLE_NAME);
    public static final Struct UPDATE_TIME_TO_LIVE =
            TABLE.required(
                    "TimeToLiveSpecification",
                    required("Enabled", BOOLEAN).required("AttributeName", KEY_NAME));
    public static final Struct RESOURCE = required("ResourceArn", new Text(1, 1_283));
    public static final Struct TAG_RESOURCE = RESOURCE.required("Tags", TAGS);
    public static final Struct UNTAG_RESOURCE = RESOURCE.required("TagKeys", list(TAG_KEY));

    public static final Struct UPDATE_CONTINUOUS_BACKUPS =
            TABLE.required(
                    "PointInTimeRecoverySpecification",
                    required("PointInTimeRecoveryEnabled", BOOLEAN)
                            .optional("RecoveryPeriodInDays", new Integral(1, 35)));

    private static final Shape NUMBER = new Integral(0, Long.MAX_VALUE);
    private static final Struct NEXT_TOKEN = optional("NextToken", TEXT);
    public static final Struct TABLE_OR_INDEX = TABLE.optional("IndexName", INDEX_NAME);
    public static final Struct BACKUP = required("BackupArn", TEXT);
    public static final Struct EXPORT = required("ExportArn", TEXT);
    public static final Struct IMPORT = required("ImportArn", TEXT);
    public static final Struct GLOBAL_TABLE = required("GlobalTableName", TABLE_NAME);
    public static final Struct LIST_BACKUPS =
            optional("TableName", TABLE_NAME)
                    .optional("Limit", NUMBER)
                    .optional("TimeRangeLowerBound", NUMBER)
                    .optional("TimeRangeUpperBound", NUMBER)
                    .optional("ExclusiveStartBackupArn", TEXT)
                    .optional("BackupType", choice("USER SYSTEM AWS_BACKUP ALL"));
    public static final Struct LIST_EXPORTS =
            NEXT_TOKEN.optional("TableArn", TEXT).optional("MaxResults", NUMBER);
    public static final Struct LIST_IMPORTS =
            NEXT_TOKEN.optional("TableArn", TEXT).optional("PageSize", NUMBER);
    public static final Struct LIST_INSIGHTS =
            NEXT_TOKEN.optional("TableName", TABLE_NAME).optional("MaxResults", NUMBER);
    public static final Struct LIST_GLOBAL_TABLES =
            optional("ExclusiveStartGlobalTableName", TABLE_NAME)
                    .optional("Limit", NUMBER)
                    .optional("RegionName", TEXT);

    private Shapes() {}

    private static Struct optional(String name, Shape shape) {
        return NONE.optional(name, shape);
    }

    private static Struct required(String name, Shape shape) {
        return NONE.required(name, shape);
    }

    private static Shape choice(String values) {
        return new Shape.Choice(List.of(values.split(" ")));
    }

    private static Shape list(Shape element) {
        return new ListOf(element, 0, UNBOUNDED);
    }

    private static Shape map(Shape value) {
        return new MapOf(TEXT, value, 0, UNBOUNDED);
    }
}
