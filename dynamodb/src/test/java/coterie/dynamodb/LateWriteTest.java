package coterie.dynamodb;

import static coterie.dynamodb.Requests.json;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.dynamodb.ScriptedStrongKeys.Access;
import coterie.dynamodb.ScriptedStrongKeys.Behavior;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tests writes that fail before a table is changed, and take effect behind its backfill. */
class LateWriteTest {
    private static final String KEY = "TableName:'tbl', Key:{id:{S:'late'}}";
    private static final String ITEM = "{id:{S:'late'}, g:{S:'a'}, h:{S:'a'}, t:{N:'$'}}";
    private static final String IS_ABSENT = ", ConditionExpression:'attribute_not_exists(id)'";

    /** The requests by which a client can learn that the item exists. */
    enum Observation {
        GET("GetItem", "{" + KEY + "}"),
        BATCH("BatchGetItem", "{RequestItems:{tbl:{Keys:[{id:{S:'late'}}]}}}"),
        SNAPSHOT("TransactGetItems", "{TransactItems:[{Get:{" + KEY + "}}]}"),
        SCAN("Scan", "{TableName:'tbl'}"),
        OTHER_INDEX("Scan", "{TableName:'tbl', IndexName:'by-g'}"),
        FAILED_CONDITION("DeleteItem", "{" + KEY + IS_ABSENT + "}"),
        CANCELLATION("TransactWriteItems", "{TransactItems:[{Delete:{" + KEY + IS_ABSENT + "}}]}"),
        CHECK(
                "TransactWriteItems",
                "{TransactItems:[{ConditionCheck:{"
                        + KEY
                        + ", ConditionExpression:'attribute_exists(id)'}}]}");

        final String operation;
        final String request;

        Observation(String operation, String request) {
            this.operation = operation;
            this.request = request;
        }
    }

    private final FakeDynamoCluster cluster = new FakeDynamoCluster();
    private final ScriptedStrongKeys keys = cluster.keys;

    LateWriteTest() {
        cluster.jobRunnerCount = 1;
        cluster.callSuccessfully("CreateTable", Requests.table("tbl", "g"));
        keys.scriptNext(Access.WRITE_ITEM, Behavior.STORED_ON_MINORITY);
        long expirySeconds = cluster.time.wallMillis() / 1_000 + 100;
        ObjectNode put = json("{TableName:'tbl', Item:" + ITEM + "}", expirySeconds);
        assertThat(Requests.errorName(cluster.call("PutItem", put)))
                .isEqualTo("InternalServerError");
    }

    private void addIndex() {
        cluster.callSuccessfully("UpdateTable", Requests.addIndex("tbl", "h"));
    }

    private List<JsonNode> scanIndex() {
        return cluster.readAllPages("Scan", json("{TableName:'tbl', IndexName:'by-h'}"));
    }

    private boolean exists() {
        return cluster.callSuccessfully("GetItem", json(Observation.GET.request)).has("Item");
    }

    @ParameterizedTest
    @EnumSource
    void anItemThatAClientHasSeenIsInTheIndex(Observation observation) {
        addIndex();
        cluster.time.advanceMillis(20_000);
        keys.applyMinorityWrites();

        cluster.call(observation.operation, json(observation.request));

        assertThat(scanIndex()).hasSize(1);
    }

    /** A pass over the empty table takes 16 range reads. */
    @ParameterizedTest
    @ValueSource(ints = {1, 15, 16, 17, 31, 32})
    void anItemThatIsSeenDuringTheBackfillIsInTheIndex(int rangeReads) {
        addIndex();
        long endNanos = cluster.time.nanos() + 20_000_000_000L;
        cluster.await(() ->
                keys.accessCount(Access.RANGE) >= rangeReads || cluster.time.nanos() > endNanos);
        cluster.time.advanceMillis(1);
        keys.applyMinorityWrites();

        assertThat(exists()).isTrue();
        cluster.time.advanceMillis(20_000);

        assertThat(scanIndex()).hasSize(1);
    }

    @Test
    void anItemThatAClientHasSeenExpires() {
        cluster.callSuccessfully(
                "UpdateTimeToLive",
                json(
                        "{TableName:'tbl', TimeToLiveSpecification:{AttributeName:'t', Enabled:true}}"));
        cluster.time.advanceMillis(20_000);
        keys.applyMinorityWrites();

        assertThat(exists()).isTrue();
        cluster.time.advanceMillis(100_000);

        assertThat(exists()).isFalse();
    }

    @Test
    void readsLeaveTheFirstPassToTheBackfill() {
        IntStream.range(0, 20)
                .mapToObj(i -> json("{TableName:'tbl', Item:{id:{S:'$'}, h:{S:'a'}}}", i))
                .forEach(put -> cluster.callSuccessfully("PutItem", put));
        addIndex();
        int writes = keys.accessCount(Access.WRITE_ITEM);

        assertThat(cluster.readAllPages("Scan", json("{TableName:'tbl'}"))).hasSize(20);

        assertThat(keys.accessCount(Access.WRITE_ITEM)).isEqualTo(writes);
    }
}
