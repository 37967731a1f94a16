package coterie.dynamodb;

import static coterie.dynamodb.Requests.json;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.dynamodb.IdealKeys.Access;
import coterie.dynamodb.IdealKeys.Fate;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The counts and sizes that {@code DescribeTable} reports. */
class ItemCountTest {
    private final IdealCluster cluster = new IdealCluster();

    ItemCountTest() {
        cluster.ok("CreateTable", Requests.table("tbl", "g"));
    }

    private JsonNode describe(int node, String table) {
        return cluster.ok(node, "DescribeTable", json("{TableName:'$'}", table)).path("Table");
    }

    private long count(int node) {
        return describe(node, "tbl").path("ItemCount").asLong();
    }

    /** Writes 100 items, which take about two minutes to count within the background budget. */
    private void fill(String table) {
        for (int i = 0; i < 100; i++) {
            cluster.ok(
                    "PutItem",
                    json(
                            "{TableName:'$', Item:{id:{S:'$'}, v:{S:'$'}}}",
                            table,
                            i,
                            "x".repeat(20_000)));
        }
    }

    @Test
    void aSmallTableIsCountedForTheResponse() {
        assertThat(count(0)).isZero();
        cluster.ok("PutItem", json("{TableName:'tbl', Item:{id:{S:'a'}}}"));
        cluster.ok("PutItem", json("{TableName:'tbl', Item:{id:{S:'b'}, g:{S:'c'}}}"));
        cluster.time.pass(10_000);
        JsonNode table = describe(1, "tbl");
        assertThat(table.findValuesAsText("ItemCount")).containsExactly("2", "1");
        assertThat(table.path("TableSizeBytes").asInt()).isEqualTo(8);
        assertThat(table.findPath("IndexSizeBytes").asInt()).isEqualTo(5);
    }

    @Test
    void oneNodeCountsALargeTableForAllDespiteAFailedRead() {
        fill("tbl");
        assertThat(count(0)).isZero();
        cluster.time.pass(70_000);
        cluster.keys.next(Access.RANGE, Fate.LOST);
        assertThat(count(1)).isZero();
        cluster.time.pass(80_000);
        long reads = cluster.keys.count(Access.RANGE);
        assertThat(List.of(count(0), count(1), count(2))).containsOnly(100L);
        cluster.time.pass(200_000);
        assertThat(cluster.keys.count(Access.RANGE) - reads).isZero();
    }

    @Test
    void anotherNodeTakesOverAfterACrash() {
        fill("tbl");
        assertThat(count(2)).isZero();
        cluster.time.pass(30_000);
        cluster.crash(2);
        cluster.time.pass(61_000);
        assertThat(count(1)).isZero();
        cluster.time.pass(150_000);
        assertThat(count(0)).isEqualTo(100);
    }

    @Test
    void aCountDoesNotReachANewTableOfTheSameName() {
        cluster.jobRunners = 0;
        fill("tbl");
        assertThat(count(2)).isZero();
        cluster.ok("DeleteTable", json("{TableName:'tbl'}"));
        cluster.ok("CreateTable", Requests.table("tbl"));
        cluster.time.pass(150_000);
        assertThat(count(0)).isZero();
    }

    @Test
    void aNodeCountsFourTablesAtATime() {
        List<String> names = List.of("tb1", "tb2", "tb3", "tb4", "tb5");
        for (String name : names) {
            cluster.ok("CreateTable", Requests.table(name));
            fill(name);
            describe(0, name);
        }
        cluster.time.pass(900_000);
        assertThat(names)
                .map(name -> describe(1, name).path("ItemCount").asInt())
                .containsExactly(100, 100, 100, 100, 0);
    }
}
