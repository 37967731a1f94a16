package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cluster.testkit.Seeds;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.http.protocol.Json;
import coterie.http.protocol.PercentEncoding;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Whatever a cluster has acknowledged survives a backup or an export, even into lower limits. */
class RoundTripTest {

    @TempDir private Path directory;

    @Test
    @Tag("ci")
    void anyStateIsRestoredAndImportedExactly() throws Exception {
        check(0);
    }

    @Test
    @Tag("long")
    @Tag("processes")
    void manyStatesAreRestoredAndImportedExactly() throws Exception {
        for (long seed : Seeds.fromPropertyOrFirst(8)) {
            try {
                check(seed);
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("run it alone with -Dseeds=" + seed, e);
            }
        }
    }

    @Test
    @Tag("ci")
    void chosenSloppyQuorumIsKept() throws Exception {
        try (EmbeddedCluster source = start(1, RandomContents.VALUE_BYTES)) {
            source.run(0, "bucket", "carts", "--quorum=sloppy").assertSuccess();
            source.run(0, "put", "carts", "ann", "tea").assertSuccess();
            source.run(0, "backup-all", directory.resolve("backup")).assertSuccess();
            source.run(0, "export-all", directory.resolve("dump")).assertSuccess();
        }
        try (EmbeddedCluster target = start(1, RandomContents.VALUE_BYTES)) {
            target.run(0, "restore-all", directory.resolve("backup"), "--work", directory)
                    .assertSuccess();
            assertThat(target.run(0, "bucket", "carts").assertSuccess()).contains("sloppy");
            target.run(0, "drop", "carts", "--yes").assertSuccess();
            assertThat(target.run(0, "bucket", "carts").assertSuccess()).contains("strict");

            target.run(0, "import-all", directory.resolve("dump")).assertSuccess();
            assertThat(target.run(0, "bucket", "carts").assertSuccess()).contains("sloppy");
        }
    }

    private EmbeddedCluster start(int nodes, int valueBytes) throws Exception {
        SettingSources settings =
                new SettingSources()
                        .flag(Setting.LIMITS_VALUE_BYTES, valueBytes + "B")
                        .flag(Setting.LIMITS_SIBLINGS, String.valueOf(RandomContents.SIBLINGS));
        EmbeddedCluster cluster =
                new EmbeddedCluster(Files.createTempDirectory(directory, "data"), nodes, settings)
                        .awaitClusterId();
        PartitionableCluster.await(
                "the upgrade is final",
                () ->
                        cluster.api(0)
                                        .request(
                                                "POST",
                                                "/v1/cluster/fencing-floor",
                                                Map.of(),
                                                "{\"floor\":0}".getBytes(UTF_8))
                                        .status()
                                == 200);
        if (nodes > 1) {
            cluster.awaitSafe();
        }
        return cluster;
    }

    private void check(long seed) throws Exception {
        Path backup = directory.resolve("backup" + seed);
        Path dump = directory.resolve("dump" + seed);
        Map<List<String>, Path> exports = new LinkedHashMap<>();
        Map<String, String> expected;
        try (EmbeddedCluster source = start(3, RandomContents.VALUE_BYTES)) {
            new RandomContents(source, seed).write();
            // The replicas may still differ, so the backup has to merge them.
            PartitionableCluster.await(
                    "the partition has healed",
                    () ->
                            IntStream.range(0, 3)
                                    .allMatch(node -> readsAllReplicas(source.api(node))));
            source.run(0, "backup-all", backup).assertSuccess();
            expected = contents(source);
            List<List<String>> parts =
                    new ArrayList<>(List.of(List.of("--table", RandomContents.TABLE)));
            RandomContents.BUCKETS.forEach(bucket ->
                    parts.addAll(List.of(List.of("--r=all", bucket), List.of("--strong", bucket))));
            for (List<String> part : parts) {
                exports.put(
                        part,
                        Files.writeString(
                                Files.createTempFile(directory, "export", ""),
                                source.run(0, "export", part.getFirst(), part.getLast())
                                        .assertSuccess()));
            }
            new DynamoClient(source.api(0)).call("DeleteTable", "{\"TableName\":\"items\"}");
            source.run(0, "export-all", dump).assertSuccess();
        }
        long items = expected.keySet().stream().filter(name -> name.startsWith("item")).count();
        String counts =
                "%s keys, and 1 table with %s items".formatted(expected.size() - items, items);

        // With four nodes, some writes are forwarded.
        try (EmbeddedCluster target = start(4, RandomContents.VALUE_BYTES / 2)) {
            for (String option : List.of("--check", "--tokens=false", "--only-missing")) {
                assertThat(
                                target.run(0, "restore-all", backup, option, "--work", directory)
                                        .assertSuccess())
                        .as(option)
                        .contains(counts);
            }
            assertContents(target, expected);
        }
        try (EmbeddedCluster target = start(1, RandomContents.VALUE_BYTES / 2)) {
            target.run(0, "import-all", dump).assertSuccess();
            new DynamoClient(target.api(0)).call("CreateTable", RandomContents.CREATE_TABLE);
            assertThat(importEach(target, exports)).doesNotContainPattern("[1-9]\\d* stored");
            assertContents(target, expected);

            RandomContents.BUCKETS.forEach(
                    bucket -> target.run(0, "drop", bucket, "--yes").assertSuccess());
            assertThat(
                            Pattern.compile("(\\d+) stored")
                                    .matcher(importEach(target, exports))
                                    .results()
                                    .mapToLong(match -> Long.parseLong(match.group(1)))
                                    .sum())
                    .isEqualTo(expected.size() - items);
            assertContents(target, expected);
        }
    }

    private static boolean readsAllReplicas(ApiClient node) {
        return node.status().members().stream().allMatch(member -> member.reachable())
                && node.request(
                                        "GET",
                                        "/v1/kv/probe/probe",
                                        Map.of("Coterie-R", "all", "Coterie-Quorum", "strict"),
                                        null)
                                .status()
                        == 404;
    }

    /** Returns what the commands report. */
    private static String importEach(EmbeddedCluster target, Map<List<String>, Path> exports) {
        StringBuilder reports = new StringBuilder();
        exports.forEach((part, file) -> {
            CliResult result = target.run(0, "import", part.getFirst(), part.getLast(), file);
            result.assertSuccess();
            reports.append(result.err());
        });
        return reports.toString();
    }

    private static void assertContents(EmbeddedCluster cluster, Map<String, String> expected) {
        Map<String, String> actual = contents(cluster);
        assertThat(actual.keySet()).isEqualTo(expected.keySet());
        expected.forEach((name, value) -> assertThat(actual.get(name)).as(name).isEqualTo(value));
    }

    /** The node's own text for each key and item, without dots, versions and write times. */
    private static Map<String, String> contents(EmbeddedCluster cluster) {
        ApiClient api = cluster.api(0);
        Map<String, String> contents = new TreeMap<>();
        for (String bucket : RandomContents.BUCKETS) {
            for (JsonNode key : api.getJson("/v1/kv/" + bucket).path("keys")) {
                String path =
                        KeySpacePath.ORDINARY.path(bucket, PercentEncoding.decode(key.asString()));
                String document =
                        text(
                                api.request(
                                        "GET",
                                        path,
                                        Map.of(
                                                "Accept",
                                                ApiClient.OBJECT_DOCUMENT_TYPE,
                                                "Coterie-R",
                                                "all"),
                                        null));
                contents.put(
                        path,
                        Pattern.compile(",?\\{\"dot\":\"[^\"]*\"|]}\\z")
                                .splitAsStream(document)
                                .skip(1)
                                .sorted()
                                .collect(Collectors.joining("\n")));
            }
            for (JsonNode key : api.getJson("/v1/strong/" + bucket).path("keys")) {
                byte[] request =
                        Json.bytes(Map.of("keys", List.of(Map.of("bucket", bucket, "key", key))));
                contents.put(
                        "strong " + bucket + key,
                        text(api.request("POST", "/v1/snapshot", Map.of(), request)));
            }
        }
        for (JsonNode item :
                new DynamoClient(api)
                        .call("Scan", "{\"TableName\":\"items\",\"ConsistentRead\":true}")
                        .path("Items")) {
            contents.put("item " + item.path("p"), item.toString());
        }
        return contents;
    }

    private static String text(ApiClient.ApiResponse response) {
        return new String(response.requireSuccess().body(), UTF_8)
                .replaceAll("\"(writtenAt|version)\":\"[^\"]*\"", "");
    }
}
