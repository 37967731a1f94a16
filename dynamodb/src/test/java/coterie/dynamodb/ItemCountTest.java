package coterie.dynamodb;

import static coterie.dynamodb.Requests.json;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.dynamodb.ScriptedStrongKeys.Access;
import coterie.dynamodb.ScriptedStrongKeys.Behavior;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** The counts and sizes that {@code DescribeTable} reports. */
class ItemCountTest {
    private final FakeDynamoCluster cluster = new FakeDynamoCluster();

    ItemCountTest() {
        cluster.callSuccessfully("CreateTable", Requests.table("tbl", "g"));
    }

    private JsonNode describe(int node, String table) {
        return cluster.callSuccessfully(node, "DescribeTable", json("{TableName:'$'}", table))
                .path("Table");
    }

    private long reportedItemCount(int node) {
        return describe(node, "tbl").path("ItemCount").asLong();
    }

    /** Writes 100 items, which take about two minutes to count within the background budget. */
    private void fill(String table) {
        for (int i = 0; i < 100; i++) {
            cluster.callSuccessfully(
                    "PutItem",
                    json(
                            "{TableName:'$', Item:{id:{S:'$'}, v:{S:'$'}}}",
                            table,
                            i,
                            "x".repeat(20_000)));
        }
    }

    @Test
    void smallTableIsCountedBeforeResponding() {
        assertThat(reportedItemCount(0)).isZero();
        cluster.callSuccessfully("PutItem", json("{TableName:'tbl', Item:{id:{S:'a'}}}"));
        cluster.callSuccessfully(
                "PutItem", json("{TableName:'tbl', Item:{id:{S:'b'}, g:{S:'c'}}}"));
        cluster.time.advanceMillis(10_000);
        JsonNode table = describe(1, "tbl");
        assertThat(table.findValuesAsString("ItemCount")).containsExactly("2", "1");
        assertThat(table.path("TableSizeBytes").asInt()).isEqualTo(8);
        assertThat(table.findPath("IndexSizeBytes").asInt()).isEqualTo(5);
    }

    @Test
    void largeTableIsCountedOnceForAllNodesDespiteAFailedRead() {
        fill("tbl");
        assertThat(reportedItemCount(0)).isZero();
        cluster.time.advanceMillis(70_000);
        cluster.keys.scriptNext(Access.RANGE, Behavior.REQUEST_LOST);
        assertThat(reportedItemCount(1)).isZero();
        cluster.time.advanceMillis(80_000);
        long reads = cluster.keys.accessCount(Access.RANGE);
        assertThat(List.of(reportedItemCount(0), reportedItemCount(1), reportedItemCount(2)))
                .containsOnly(100L);
        cluster.time.advanceMillis(200_000);
        assertThat(cluster.keys.accessCount(Access.RANGE) - reads).isZero();
    }

    @Test
    void anotherNodeTakesOverAfterACrash() {
        fill("tbl");
        assertThat(reportedItemCount(2)).isZero();
        cluster.time.advanceMillis(30_000);
        cluster.crash(2);
        cluster.time.advanceMillis(61_000);
        assertThat(reportedItemCount(1)).isZero();
        cluster.time.advanceMillis(150_000);
        assertThat(reportedItemCount(0)).isEqualTo(100);
    }

    @Test
    void countOfDeletedTableIsNotReportedForNewTableOfSameName() {
        cluster.jobRunnerCount = 0;
        fill("tbl");
        assertThat(reportedItemCount(2)).isZero();
        cluster.callSuccessfully("DeleteTable", json("{TableName:'tbl'}"));
        cluster.callSuccessfully("CreateTable", Requests.table("tbl"));
        cluster.time.advanceMillis(150_000);
        assertThat(reportedItemCount(0)).isZero();
    }

    @Test
    void aNodeCountsFourTablesAtATime() {
        List<String> names = List.of("tb1", "tb2", "tb3", "tb4", "tb5");
        for (String name : names) {
            cluster.callSuccessfully("CreateTable", Requests.table(name));
            fill(name);
            describe(0, name);
        }
        cluster.time.advanceMillis(900_000);
        assertThat(names)
                .map(name -> describe(1, name).path("ItemCount").asInt())
                .containsExactly(100, 100, 100, 100, 0);
    }
}
