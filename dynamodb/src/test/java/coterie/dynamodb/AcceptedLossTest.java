package coterie.dynamodb;

import static coterie.dynamodb.Requests.errorName;
import static coterie.dynamodb.Requests.json;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Property;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tables after an accepted loss, which takes any subset of the strong keys back in time. */
class AcceptedLossTest {
    private static final ObjectNode TABLE = json("{TableName:'tbl'}");

    private static void write(FakeDynamoCluster cluster, SplittableRandom random) {
        for (int i = 0; i < 20; i++) {
            cluster.callSuccessfully(
                    random.nextInt(3),
                    "PutItem",
                    json(
                            "{TableName:'tbl', Item:{id:{S:'$'}, sk:{S:'s'}, g:{S:'$'}, h:{S:'h'}}}",
                            random.nextInt(40),
                            random.nextInt(5)));
        }
    }

    private static ObjectNode tableWithLocalIndex() {
        ObjectNode table = Requests.sortedTable("tbl", "S");
        table.withArrayProperty("AttributeDefinitions").add(Requests.attributeDefinition("g", "S"));
        table.putArray("LocalSecondaryIndexes")
                .add(
                        json(
                                "{IndexName:'local', Projection:{ProjectionType:'ALL'}, KeySchema:["
                                        + "{AttributeName:'id', KeyType:'HASH'},"
                                        + " {AttributeName:'g', KeyType:'RANGE'}]}"));
        return table;
    }

    @Test
    void everyReadableIndexMatchesItsTableWhateverIsLost() {
        Property.forAll(
                20, random -> random.nextLong(), seed -> loseTwice(new SplittableRandom(seed)));
    }

    private static void loseTwice(SplittableRandom random) {
        FakeDynamoCluster cluster = new FakeDynamoCluster();
        cluster.callSuccessfully("CreateTable", tableWithLocalIndex());
        for (String attribute : List.of("g", "h")) {
            write(cluster, random);
            var rollBack = cluster.keys.checkpoint();
            cluster.callSuccessfully("UpdateTable", Requests.addIndex("tbl", attribute));
            cluster.time.advanceMillis(random.nextInt(20_000));
            write(cluster, random);
            rollBack.accept(_ -> random.nextBoolean());
            cluster.lossEpoch++;
            assertThat(checkIndexes(cluster)).isEqualTo("UPDATING");
            write(cluster, random);
            cluster.time.advanceMillis(random.nextInt(20_000));
            checkIndexes(cluster);
        }
        cluster.time.advanceMillis(30_000);
        assertThat(checkIndexes(cluster)).isEqualTo("ACTIVE");
    }

    /** Returns the table's status. */
    private static String checkIndexes(FakeDynamoCluster cluster) {
        JsonNode description = cluster.callSuccessfully("DescribeTable", TABLE);
        for (String index : description.findValuesAsString("IndexName")) {
            JsonNode page = cluster.call("Scan", TABLE.deepCopy().put("IndexName", index));
            if (errorName(page).isEmpty()) {
                assertThat(page.path("Items"))
                        .containsExactlyInAnyOrderElementsOf(cluster.readAllPages("Scan", TABLE));
            } else {
                assertThat(description.toString())
                        .doesNotContainPattern("(Table|Index)Status...ACTIVE");
            }
        }
        return description.findPath("TableStatus").asString();
    }

    @Test
    void allOlderTablesAreRebuiltOnceAndNewOnesAreNot() {
        FakeDynamoCluster cluster = new FakeDynamoCluster();
        List<String> names = IntStream.range(100, 170).mapToObj(i -> "t" + i).toList();
        for (String name : names) {
            cluster.callSuccessfully("CreateTable", Requests.table(name, "g"));
            cluster.callSuccessfully(
                    "PutItem", json("{TableName:'$', Item:{id:{S:'k'}, g:{S:'g'}}}", name));
        }
        cluster.lossEpoch = 3;
        cluster.jobRunnerCount = 1;
        cluster.keys.scriptNext(
                ScriptedStrongKeys.Access.TRANSACT, ScriptedStrongKeys.Behavior.OVERLOADED);
        cluster.callSuccessfully("CreateTable", Requests.table("tbl", "g"));
        assertThat(checkIndexes(cluster)).isEqualTo("ACTIVE");
        cluster.time.advanceMillis(120_000);
        for (String name : names) {
            assertThat(
                            cluster.readAllPages(
                                    "Scan", json("{TableName:'$', IndexName:'by-g'}", name)))
                    .hasSize(1);
        }
        assertThat(cluster.keys.accessCount(ScriptedStrongKeys.Access.WRITE_ITEM))
                .isEqualTo(2 * names.size());
        assertThat(cluster.keys.liveKeyCount())
                .as("descriptions, items and new entries")
                .isEqualTo(1 + 3L * names.size());
    }

    @Test
    void aDeletionFinishesAlthoughItsJobsAreLost() {
        FakeDynamoCluster cluster = new FakeDynamoCluster();
        cluster.callSuccessfully("CreateTable", tableWithLocalIndex());
        write(cluster, new SplittableRandom(1));
        var rollBack = cluster.keys.checkpoint();
        var _ = cluster.sendAsync(2, "DeleteTable", TABLE);
        cluster.time.advanceMillis(100);
        cluster.crash(2);
        rollBack.accept(key -> key.bucket().contains("jobs"));
        cluster.lossEpoch = 3;
        cluster.time.advanceMillis(30_000);
        assertThat(cluster.keys.liveKeyCount()).isZero();
    }
}
