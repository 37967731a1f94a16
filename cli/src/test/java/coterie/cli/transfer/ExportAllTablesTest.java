package coterie.cli.transfer;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.DynamoClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.TestTables;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

@Tag("ci")
class ExportAllTablesTest {

    @TempDir private Path data;

    private EmbeddedCluster cluster(String name) throws Exception {
        return new EmbeddedCluster(data.resolve(name), 1, new SettingSources()).awaitClusterId();
    }

    private static JsonNode call(EmbeddedCluster cluster, String operation, String fields) {
        return new DynamoClient(cluster.api(0))
                .call(operation, ("{'TableName':'orders'" + fields + "}").replace('\'', '"'));
    }

    private static TableDefinition definition(EmbeddedCluster cluster) {
        return TableDefinition.fetch(new DynamoClient(cluster.api(0)), "orders");
    }

    private static void deleteTable(EmbeddedCluster cluster) {
        call(cluster, "DeleteTable", "");
        await("the table is gone", () -> !new DynamoClient(cluster.api(0)).isKnownTable("orders"));
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void tablesOfAClusterSurviveWithTheirIndexesAndSettings() throws Exception {
        assertTablesSurvive(false);
    }

    @Test
    void tablesOfABackupSurviveWithTheirIndexesAndSettings() throws Exception {
        assertTablesSurvive(true);
    }

    private void assertTablesSurvive(boolean isFromBackup) throws Exception {
        Path dump = data.resolve("dump");
        String longestName = "e".repeat(255);
        try (EmbeddedCluster from = cluster("from");
                EmbeddedCluster to = cluster("to")) {
            TestTables.create(from.api(0), longestName, 0);
            TestTables.create(from.api(0), "orders", 3);
            call(
                    from,
                    "UpdateTimeToLive",
                    ",'TimeToLiveSpecification':{'Enabled':true,'AttributeName':'t'}");
            ObjectNode tagging = TableSetup.resource(definition(from).description());
            tagging.putArray("Tags").addObject().put("Key", "k").put("Value", "v");
            new DynamoClient(from.api(0)).call("TagResource", tagging);
            from.run(0, "put", "orders", "k", "v").assertSuccess();
            if (isFromBackup) {
                from.run(0, "backup", data.resolve("n1.zip")).assertSuccess();
                from.run(0, "export-all", dump, "--from-backups", data.resolve("n1.zip"))
                        .assertSuccess();
            } else {
                from.run(0, "export-all", dump).assertSuccess();
            }

            to.run(0, "import-all", dump).assertSuccess();

            assertThat(TestTables.countItems(to.api(0), "orders")).isEqualTo(3);
            assertThat(TestTables.countItems(to.api(0), longestName)).isZero();
            assertThat(call(to, "Scan", "").get("Items"))
                    .containsExactlyInAnyOrderElementsOf(call(from, "Scan", "").get("Items"));
            assertThat(definition(to).timeToLiveAttribute()).isEqualTo("t");
            assertThat(definition(to).tags()).hasToString("{\"k\":\"v\"}");
            assertThat(to.run(0, "keys", "orders").assertSuccess()).isEqualTo("k\n");
            assertThat(dump.resolve("omitted.txt")).doesNotExist();
            to.run(0, "import-all", dump).assertSuccess();
        }
    }

    /** Leaves the export as if it had been killed after the first item, and runs it again. */
    private static CliResult resume(EmbeddedCluster cluster, Path dump, String firstLine)
            throws IOException {
        String position =
                "{\"p\":" + ResponseJson.parse(firstLine.getBytes(UTF_8)).at("/Item/p") + "}";
        Objects.requireNonNull(ExportIndex.load(dump))
                .save(dump, 0, position, firstLine.getBytes(UTF_8).length + 1L);
        CliResult result = cluster.run(0, "export-all", dump);
        result.assertSuccess();
        return result;
    }

    @Test
    void aResumedExportContinuesATableUnlessItWasReplacedOrDeleted() throws Exception {
        Path dump = data.resolve("dump");
        Path file = dump.resolve("tables/1-orders.jsonl");
        try (EmbeddedCluster cluster = cluster("one")) {
            TestTables.create(cluster.api(0), "orders", 5);
            cluster.run(0, "export-all", dump).assertSuccess();
            List<String> lines = Files.readAllLines(file);
            Files.writeString(dump.resolve("omitted.txt"), "table orders\ndeleted-key b/k\n");

            resume(cluster, dump, lines.getFirst());
            assertThat(Files.readAllLines(file)).isEqualTo(lines);
            assertThat(dump.resolve("omitted.txt")).hasContent("deleted-key b/k");

            deleteTable(cluster);
            TestTables.create(cluster.api(0), "orders", 0);
            resume(cluster, dump, lines.getFirst());
            assertThat(file).hasContent(TableExport.NO_ITEMS);

            deleteTable(cluster);
            assertThat(resume(cluster, dump, lines.getFirst()).err())
                    .contains("deleted during the export: 1 (orders)");
            cluster.run(0, "import-all", dump).assertSuccess();
            assertThat(new DynamoClient(cluster.api(0)).tableNames()).isEmpty();
        }
    }

    @Test
    void aTableWithOtherKeysStopsTheImportBeforeAnyChange() throws Exception {
        try (EmbeddedCluster cluster = cluster("one")) {
            TestTables.create(cluster.api(0), "orders", 2);
            cluster.run(0, "put", "b", "k", "v").assertSuccess();
            cluster.run(0, "export-all", data.resolve("dump")).assertSuccess();
            cluster.run(0, "delete", "b", "k").assertSuccess();
            deleteTable(cluster);
            call(
                    cluster,
                    "CreateTable",
                    ",'BillingMode':'PAY_PER_REQUEST','KeySchema':[{'AttributeName':'g','KeyType':'HASH'}],"
                            + "'AttributeDefinitions':[{'AttributeName':'g','AttributeType':'S'}]");

            assertThat(cluster.run(0, "import-all", data.resolve("dump")).err())
                    .contains("'orders' exists with other keys");
            assertThat(cluster.run(0, "keys", "b").assertSuccess()).isEmpty();
        }
    }

    @Test
    void anImportDoesNotMakeTheItemsOfAnExistingTableExpire() throws Exception {
        try (EmbeddedCluster cluster = cluster("one")) {
            TestTables.create(cluster.api(0), "orders", 1);
            call(
                    cluster,
                    "UpdateTimeToLive",
                    ",'TimeToLiveSpecification':{'Enabled':true,'AttributeName':'t'}");
            cluster.run(0, "export-all", data.resolve("dump")).assertSuccess();
            deleteTable(cluster);
            TestTables.create(cluster.api(0), "orders", 3);

            CliResult result = cluster.run(0, "import-all", data.resolve("dump"));

            assertThat(definition(cluster).timeToLiveAttribute()).isNull();
            assertThat(result.status()).isEqualTo(1);
            assertThat(result.err()).contains("'orders' exists without the time to live on 't'");
        }
    }

    @Test
    void anIndexWithoutTablesHasOnlyTheFieldsThatOlderVersionsKnow() throws IOException {
        ExportIndex.begin("c", Map.of(), List.of(new ExportIndex.BucketPart("b", false)))
                .save(data, 0, null, 0);

        assertThat(data.resolve("export.json")).content().doesNotContain("table");
    }
}
