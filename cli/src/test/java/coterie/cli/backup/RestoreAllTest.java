package coterie.cli.backup;

import static coterie.cli.backup.HandMadeBackup.PLAIN_TABLE;
import static coterie.cli.backup.HandMadeBackup.items;
import static coterie.cli.backup.HandMadeBackup.json;
import static coterie.cli.backup.HandMadeBackup.keys;
import static coterie.cli.backup.HandMadeBackup.line;
import static coterie.cli.backup.HandMadeBackup.map;
import static coterie.cli.backup.HandMadeBackup.text;
import static coterie.cli.backup.store.BackupManifest.Kind.ORDINARY;
import static coterie.cli.backup.store.BackupManifest.Kind.STRONG;
import static coterie.cli.backup.store.BackupManifest.Kind.TABLE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.InterruptingProxy;
import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.MemberClients;
import coterie.cli.api.Retries;
import coterie.cli.api.TargetCluster;
import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupStore;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.transfer.TableDefinition;
import coterie.cli.transfer.TableRequests;
import coterie.cluster.environment.Backoff;
import coterie.config.SettingSources;
import coterie.server.backup.BackupFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code restore-all} into a running cluster. */
@Tag("ci")
class RestoreAllTest {

    /** A status that the command does not retry, so that it ends at once. */
    private static final int FATAL = 401;

    private static final String INDEXED_TABLE =
            """
            {"KeySchema":[{"AttributeName":"p","KeyType":"HASH"},{"AttributeName":"s","KeyType":"RANGE"}],
             "AttributeDefinitions":[
              {"AttributeName":"p","AttributeType":"N"},{"AttributeName":"s","AttributeType":"N"},
              {"AttributeName":"l","AttributeType":"S"},{"AttributeName":"g","AttributeType":"S"}],
             "ProvisionedThroughput":{"NumberOfDecreasesToday":0,"ReadCapacityUnits":5,"WriteCapacityUnits":6},
             "TableClassSummary":{"TableClass":"STANDARD_INFREQUENT_ACCESS"},
             "DeletionProtectionEnabled":true,
             "LocalSecondaryIndexes":[{"IndexName":"by-l","Projection":{"ProjectionType":"ALL"},
              "KeySchema":[{"AttributeName":"p","KeyType":"HASH"},{"AttributeName":"l","KeyType":"RANGE"}]}],
             "GlobalSecondaryIndexes":[
              {"IndexName":"by-g","Projection":{"ProjectionType":"ALL"},
               "KeySchema":[{"AttributeName":"g","KeyType":"HASH"}],
               "ProvisionedThroughput":{"ReadCapacityUnits":1,"WriteCapacityUnits":2}},
              {"IndexName":"by-s","Projection":{"ProjectionType":"INCLUDE","NonKeyAttributes":["g"]},
               "KeySchema":[{"AttributeName":"s","KeyType":"HASH"}],
               "ProvisionedThroughput":{"ReadCapacityUnits":1,"WriteCapacityUnits":2}}]}\
            """;

    @TempDir private static Path data;
    @AutoClose private static EmbeddedCluster cluster;
    private static ApiClient api;
    private static DynamoClient dynamo;

    @TempDir private Path directory;
    private HandMadeBackup backup;
    private Path work;

    @BeforeAll
    static void start() throws Exception {
        cluster = new EmbeddedCluster(data, 1, new SettingSources()).awaitClusterId();
        api = cluster.api(0);
        dynamo = new DynamoClient(api);
    }

    @BeforeEach
    void createBackup() {
        backup = new HandMadeBackup(directory.resolve("backup"));
        work = directory.resolve("work");
    }

    private CliResult restoreAt(String url, Object... options) throws IOException {
        return CliResult.run(
                Stream.concat(
                                Stream.of(
                                        "restore-all",
                                        backup.finish(),
                                        "--work",
                                        work,
                                        "--url",
                                        url),
                                Stream.of(options))
                        .map(Object::toString)
                        .toArray(String[]::new));
    }

    private CliResult restore(Object... options) throws IOException {
        return restoreAt(cluster.url(0), options);
    }

    /** Runs the command up to and including the first request that contains the text. */
    private void restoreUntil(String text) throws IOException {
        try (InterruptingProxy proxy =
                new InterruptingProxy(api, FATAL, request -> request.contains(text))) {
            assertThat(failure(restoreAt(proxy.url()))).contains("http-" + FATAL);
        }
    }

    private static String failure(CliResult result) {
        assertThat(result.status()).as(result.err()).isEqualTo(1);
        return result.err();
    }

    /**
     * Returns the bucket's ordinary or strong keys and their siblings, without the fields that a
     * restore assigns again.
     */
    private static List<JsonNode> contents(String... exportArguments) {
        Object[] arguments =
                Stream.concat(Stream.of("export"), Stream.of(exportArguments)).toArray();
        boolean isStrong = List.of(exportArguments).contains("--strong");
        return parse(
                cluster.run(0, arguments)
                        .assertSuccess()
                        .lines()
                        .filter(line -> isStrong || !line.contains("\"version\":"))
                        .toArray(String[]::new));
    }

    private static List<JsonNode> parse(String... lines) {
        List<JsonNode> parsed = new ArrayList<>();
        for (String line : lines) {
            ObjectNode document = ((ObjectNode) json(line)).retain("key", "siblings");
            document.path("siblings")
                    .forEach(sibling -> ((ObjectNode) sibling).remove(List.of("dot", "writtenAt")));
            parsed.add(document);
        }
        return parsed;
    }

    private static void put(String target, String body) {
        api.request("PUT", target, Map.of("Content-Type", "text/plain"), body.getBytes(UTF_8))
                .requireSuccess();
    }

    private static JsonNode call(String operation, String table) {
        return dynamo.call(operation, DynamoClient.object().put("TableName", table));
    }

    private static int count(String table, String index) {
        ObjectNode request = DynamoClient.object().put("TableName", table).put("IndexName", index);
        return dynamo.call("Scan", request).path("Count").asInt();
    }

    private static void createPlainTable(String name) {
        TableDefinition definition =
                new TableDefinition(json(PLAIN_TABLE), null, json("{}"), new TreeMap<>());
        dynamo.call("CreateTable", new TableRequests(name, definition).create());
    }

    private static String withField(String field, String value, String sibling) {
        return "{\"" + field + "\":\"" + value + "\"," + sibling.substring(1);
    }

    @Test
    void everyKindOfValueIsRestoredDespiteTheBucketsTtlAndN() throws IOException {
        String expiring = withField("expiresAt", "2999-01-01T00:00:00.000Z", text("later"));
        String[] strong = {line("%FF/../%25", text("")), line("expiring", expiring)};
        String[] ordinary = {
            line("%FF/../%25", "{\"contentType\":\"a/b\",\"base64\":\"AP8=\"}"),
            line("deleted-too", text("a"), "{\"deleted\":true}"),
            line("expiring", expiring),
            line("huge-counter", map("{\"counters\":{\"c\":27670116110564327421}}")),
            line("largest", text("x".repeat(1 << 20)), text("y".repeat(1 << 20))),
            line(
                    "map",
                    map("{\"counters\":{\"c\":-3},\"sets\":{\"s\":[\"a\"]},\"flags\":[\"f\"]}")),
            line("map-and-plain", map("{\"counters\":{\"c\":1}}"), text("plain")),
            line("siblings", text("a"), text("a"), expiring)
        };
        String properties =
                """
                {"n":5,"r":4,"w":5,"quorum":"strict","conflict":"siblings","ttl":"1h","changes":"7d"}\
                """;
        String expired = line("gone", withField("expiresAt", "2001-01-01T00:00:00.000Z", text("")));
        backup.properties("all", properties)
                .file(ORDINARY, "all", ordinary)
                .file(ORDINARY, "all", expired)
                .file(STRONG, "all", strong)
                .file(STRONG, "all", expired);

        CliResult result = restore();

        assertThat(result.assertSuccess()).contains("restored 1 bucket with 10 keys");
        assertThat(result.err()).contains("are capped at 1", "2 expired");
        assertThat(contents("all")).containsExactlyInAnyOrderElementsOf(parse(ordinary));
        assertThat(contents("all", "--strong")).containsExactlyInAnyOrderElementsOf(parse(strong));
        assertThat(api.bucketProperties("all")).isEqualTo(json(properties));
        assertThat(work).isEmptyDirectory();
    }

    @Test
    void aBackupOfARunningNodeIsRestoredAsItWas() throws IOException {
        put("/v1/buckets/real", "{\"w\":1,\"ttl\":\"1h\"}");
        for (String path : List.of("kv/real/a", "kv/real/a", "kv/real/%00%FF", "strong/real/a")) {
            put("/v1/" + path, "two\nlines é");
        }
        cluster.run(0, "update", "real", "map", "--increment", "c=3", "--force").assertSuccess();
        createPlainTable("real");
        dynamo.call(
                "PutItem",
                """
                {"TableName":"real","Item":{"p":{"N":"1e-130"},"b":{"BS":["AP8=",""]},"e":{"S":""},
                 "m":{"M":{"😀":{"L":[{"NULL":true},{"BOOL":false},{"NS":["-1.5"]}]}}}}}\
                """);
        Path node = directory.resolve("n1.zip");
        cluster.run(0, "backup", node).assertSuccess();
        Path location = directory.resolve("real");
        try (BackupStore store = BackupStore.at(location.toString())) {
            store.prepareForBackup();
            var _ = BackupWriter.write("id", List.of(BackupFile.open(node)), store, work);
        }

        cluster.run(0, "restore-all", location, "--check").assertSuccess();
        for (String source : List.of("--bucket=real", "--table=real")) {
            cluster.run(0, "restore-all", location, source, "--as=real-copy", "--work", work)
                    .assertSuccess();
        }

        assertThat(contents("real-copy"))
                .hasSize(3)
                .containsExactlyInAnyOrderElementsOf(contents("real"));
        assertThat(contents("real-copy", "--strong")).isEqualTo(contents("real", "--strong"));
        assertThat(api.bucketProperties("real-copy")).isEqualTo(api.bucketProperties("real"));
        assertThat(call("Scan", "real-copy")).isEqualTo(call("Scan", "real"));
    }

    @Test
    void aLastWriteWinsBucketGetsTheValueThatAReadReturned() throws IOException {
        String newer = withField("writtenAt", "2026-01-02T00:00:00.000Z", text("newer"));
        String older = withField("writtenAt", "2026-01-01T00:00:00.000Z", text("older"));
        String counter = line("map", map("{\"counters\":{\"c\":3}}"));
        backup.properties("lww", "{\"conflict\":\"last-write-wins\"}")
                .file(ORDINARY, "lww", line("k", newer, older), counter)
                .file(ORDINARY, "lww", line("both", map("{\"flags\":[\"f\"]}"), newer));

        restore().assertSuccess();
        assertThat(contents("lww"))
                .isEqualTo(
                        parse(
                                line("both", map("{\"flags\":[\"f\"]}"), newer),
                                line("k", newer),
                                counter));
    }

    @Test
    void aDroppedBucketIsRestoredAloneOrUnderAnotherName() throws IOException {
        backup.properties("dropped", "{\"n\":2}")
                .file(ORDINARY, "dropped", keys(0, 9))
                .file(STRONG, "dropped", keys(0, 3))
                .file(ORDINARY, "unselected", keys(0, 1));
        restore("--bucket", "dropped").assertSuccess();
        assertThat(failure(restore("--bucket", "dropped"))).contains("it is not empty");
        cluster.run(0, "drop", "dropped", "--yes").assertSuccess();

        restore("--bucket", "dropped").assertSuccess();
        restore("--bucket", "dropped", "--as", "copy@").assertSuccess();

        for (String bucket : List.of("dropped", "copy@")) {
            assertThat(contents(bucket)).isEqualTo(parse(keys(0, 9)));
            assertThat(contents(bucket, "--strong")).isEqualTo(parse(keys(0, 3)));
            assertThat(api.bucketProperties(bucket).path("n").asInt()).isEqualTo(2);
        }
        assertThat(contents("unselected")).isEmpty();
    }

    @Test
    void everyOccupiedTargetIsNamedAndNothingIsChanged() throws IOException {
        put("/v1/kv/has-key/other", "old");
        put("/v1/strong/has-strong/other", "old");
        put("/v1/buckets/has-properties", "{\"n\":1}");
        createPlainTable("has-table");
        for (String bucket : List.of("free", "has-key", "has-strong", "has-properties")) {
            backup.properties(bucket, "{\"n\":2}").file(ORDINARY, bucket, keys(0, 2));
        }
        backup.table("free", PLAIN_TABLE).table("has-table", PLAIN_TABLE);

        for (int run = 0; run < 2; run++) {
            assertThat(failure(restore()))
                    .contains(
                            "bucket 'has-key': it is not empty",
                            "bucket 'has-strong': it is not empty",
                            "bucket 'has-properties': it has the properties {\"n\":1",
                            "table 'has-table': it already exists")
                    .doesNotContain("free");
        }
        assertThat(contents("free")).isEmpty();
        assertThat(api.bucketProperties("free").path("n").asInt()).isEqualTo(3);
        assertThat(dynamo.tableNames()).doesNotContain("free");
        assertThat(work).isEmptyDirectory();
    }

    @Test
    void aBadFileIsFoundBeforeAnythingIsChanged() throws IOException {
        for (int i = 0; i < 3; i++) {
            backup.properties("bad", "{\"n\":2}").file(ORDINARY, "bad", keys(i, i + 1));
        }
        backup.alter(1);
        Files.delete(backup.path(2));

        assertThat(failure(restore()))
                .contains(backup.path(1) + " is altered", backup.path(2) + " is missing");
        assertThat(contents("bad")).isEmpty();
        assertThat(api.bucketProperties("bad").path("n").asInt()).isEqualTo(3);
    }

    @Test
    void aFileThatIsAlteredDuringTheRestoreIsNotUsed() throws IOException {
        backup.file(STRONG, "altered", keys(0, 1)).file(STRONG, "altered", keys(1, 2));
        Predicate<String> alterAtFirstWrite =
                request -> {
                    try {
                        if (request.startsWith("PUT /v1/strong/altered/k0")) {
                            backup.alter(1);
                        }
                        return false;
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                };

        try (InterruptingProxy proxy = new InterruptingProxy(api, FATAL, alterAtFirstWrite)) {
            assertThat(failure(restoreAt(proxy.url()))).contains(backup.path(1) + " is altered");
        }
        assertThat(contents("altered", "--strong")).isEqualTo(parse(keys(0, 1)));

        backup.alter(1);
        assertThat(restore().err()).contains("skipping 1 file");
        assertThat(contents("altered", "--strong")).isEqualTo(parse(keys(0, 2)));
    }

    @Test
    void aRestoreResumesAfterAnInterruptionAtEachWrite() throws IOException {
        String[] ordinary = {
            line("counter", map("{\"counters\":{\"c\":18446744073709551614}}")),
            line("siblings", text("a"), text("b"))
        };
        String description =
                PLAIN_TABLE.replaceFirst("\\{", "{\"DeletionProtectionEnabled\":true,");
        for (int step = 1; ; step++) {
            String name = "step-" + step;
            backup = new HandMadeBackup(directory.resolve(name));
            backup.properties(name, "{\"w\":1}")
                    .file(ORDINARY, name, ordinary[0])
                    .file(ORDINARY, name, ordinary[1])
                    .file(STRONG, name, keys(0, 1))
                    .table(
                            name,
                            new TableDefinition(
                                    json(description), "t", json("{\"a\":\"b\"}"), new TreeMap<>()))
                    .file(TABLE, name, items(0, 30));
            AtomicInteger writesLeft = new AtomicInteger(step);
            Predicate<String> isInterrupted =
                    request ->
                            !request.matches("(?s)GET.*|.*\\.(Describe|List).*")
                                    && writesLeft.decrementAndGet() == 0;
            try (InterruptingProxy proxy = new InterruptingProxy(api, FATAL, isInterrupted)) {
                if (restoreAt(proxy.url()).status() == 0) {
                    assertThat(step).isGreaterThan(10);
                    return;
                }
            }

            // Every other step continues on a machine that lacks the saved progress.
            boolean isElsewhere = step % 2 == 0;
            work = isElsewhere ? directory.resolve("work-" + step) : work;
            assertThat(restore("--only-missing=" + isElsewhere).assertSuccess())
                    .contains("3 keys", "30 items");

            assertThat(contents(name)).as(name).isEqualTo(parse(ordinary));
            assertThat(contents(name, "--strong")).isEqualTo(parse(keys(0, 1)));
            assertThat(count(name, null)).isEqualTo(30);
            JsonNode table = call("DescribeTable", name).path("Table");
            assertThat(table.path("DeletionProtectionEnabled").asBoolean()).isTrue();
            JsonNode resource = DynamoClient.object().set("ResourceArn", table.path("TableArn"));
            assertThat(dynamo.call("ListTagsOfResource", resource).findValuesAsString("Key"))
                    .containsExactly("a");
        }
    }

    @Test
    void noFileIsSkippedAfterItsTargetWasDeleted() throws IOException {
        backup.file(ORDINARY, "again", keys(0, 3))
                .file(STRONG, "again", keys(0, 3))
                .table("again", PLAIN_TABLE)
                .file(TABLE, "again", items(0, 3))
                .file(TABLE, "again", items(777, 778));
        restoreUntil("\"777\"");
        cluster.run(0, "drop", "again", "--yes").assertSuccess();
        put("/v1/kv/again/new", "new");
        call("DeleteTable", "again");
        createPlainTable("again");

        assertThat(failure(restore())).contains("table 'again': it already exists");
        call("DeleteTable", "again");
        restore().assertSuccess();

        assertThat(contents("again")).hasSize(4).containsAll(parse(keys(0, 3)));
        assertThat(contents("again", "--strong")).isEqualTo(parse(keys(0, 3)));
        assertThat(count("again", null)).isEqualTo(4);
    }

    @Test
    void aResumedRestoreKeepsWhatClientsHaveWritten() throws IOException {
        backup.file(STRONG, "busy", keys(0, 1))
                .file(STRONG, "busy", keys(1, 3))
                .file(ORDINARY, "busy", keys(1, 200))
                .file(ORDINARY, "busy-later", keys(0, 1));
        restoreUntil("PUT /v1/strong/busy/k0");
        for (String path : List.of("kv/busy/k150", "strong/busy/k1", "kv/busy-later/other")) {
            put("/v1/" + path, "client");
        }

        assertThat(failure(restore())).contains("bucket 'busy-later': it is not empty");
        cluster.run(0, "drop", "busy-later", "--yes").assertSuccess();
        assertThat(failure(restore()))
                .contains(
                        "the key 'k150' of the bucket 'busy': conflict",
                        "the strong key 'k1' of the bucket 'busy': conflict");

        assertThat(contents("busy")).hasSize(199).containsAll(parse(line("k150", text("client"))));
        assertThat(contents("busy", "--strong")).containsAll(parse(line("k1", text("client"))));
    }

    @Test
    void onlyMissingKeysAndItemsAreAddedToTargetsInUse() throws IOException {
        backup.properties("live", "{\"ttl\":\"1h\"}")
                .file(ORDINARY, "live", keys(0, 99))
                .file(ORDINARY, "live", line("resolved", text("a"), text("b")))
                .file(STRONG, "live", keys(0, 3))
                .table(
                        "live",
                        new TableDefinition(json(PLAIN_TABLE), "t", json("{}"), new TreeMap<>()))
                .file(TABLE, "live", items(0, 3));
        for (String path : List.of("kv/live/k1", "kv/live/resolved", "strong/live/k1")) {
            put("/v1/" + path, "a");
        }
        createPlainTable("live");
        dynamo.call(
                "PutItem",
                "{\"TableName\":\"live\",\"Item\":{\"p\":{\"N\":\"1\"},\"new\":{\"N\":\"1\"}}}");

        CliResult result = restore("--only-missing");

        assertThat(result.assertSuccess()).contains("100 keys", "2 items");
        assertThat(result.err()).contains("4 kept", "keeps its properties");
        assertThat(contents("live"))
                .hasSize(100)
                .containsAll(parse(line("k1", text("a")), line("resolved", text("a"))));
        assertThat(contents("live", "--strong"))
                .hasSize(3)
                .containsAll(parse(line("k1", text("a"))));
        assertThat(api.bucketProperties("live").has("ttl")).isFalse();
        assertThat(call("Scan", "live").findValues("new")).hasSize(1);
        assertThat(count("live", null)).isEqualTo(3);
        assertThat(call("DescribeTimeToLive", "live").toString()).contains("DISABLED");
    }

    @Test
    void anUnmarkedValueThatCannotBeAMapIsPlain() throws IOException {
        backup.file(ORDINARY, "lookalike", line("k", map("[1]")));
        restore().assertSuccess();
        assertThat(api.get("/v1/kv/lookalike/k").body()).asString(UTF_8).isEqualTo("[1]");
        assertThat(failure(restore("--tokens", "--only-missing"))).contains("has no access tokens");
    }

    @Test
    void whatTheClusterRejectsIsNamedAndTheRestIsRestored() throws IOException {

        backup.file(STRONG, "limits", line("large", text("x".repeat((4 << 20) + 1))), keys(0, 1)[0])
                .table("limits", PLAIN_TABLE)
                .file(TABLE, "limits", "{\"Item\":{}}", items(0, 1)[0]);

        for (int run = 0; run < 2; run++) {
            assertThat(failure(restore()))
                    .contains(
                            "the strong key 'large' of the bucket 'limits': value-too-large",
                            "the bucket 'limits' has 1 of the 2 lines of " + backup.path(0),
                            "the table 'limits' has 1 of the 2 lines of " + backup.path(1));
        }
        assertThat(contents("limits", "--strong")).isEqualTo(parse(keys(0, 1)));
    }

    @Test
    void aTableGetsItsGlobalIndexesAndSettingsAfterItsItems() throws IOException {
        String item = "{\"Item\":{\"p\":{\"N\":\"1\"},\"s\":{\"N\":\"%s\"},%s}}";
        Map<String, JsonNode> options =
                Map.of(
                        "SSEDescription",
                        json(
                                "{\"Status\":\"ENABLED\",\"SSEType\":\"KMS\",\"KMSMasterKeyArn\":\"k\"}"),
                        "PointInTimeRecoveryDescription",
                        json(
                                "{\"PointInTimeRecoveryStatus\":\"ENABLED\",\"RecoveryPeriodInDays\":7}"));
        JsonNode original = json(INDEXED_TABLE);
        long anHourAgo = System.currentTimeMillis() / 1_000 - 3_600;
        backup.table(
                        "orders",
                        new TableDefinition(original, "t", json("{}"), new TreeMap<>(options)))
                .file(
                        TABLE,
                        "orders",
                        item.formatted(1, "\"g\":{\"S\":\"a\"},\"l\":{\"S\":\"a\"}"),
                        item.formatted(2, "\"g\":{\"N\":\"7\"}"),
                        item.formatted(3, "\"" + "n".repeat(60_000) + "\":{\"B\":\"AP8=\"}"),
                        item.formatted(4, "\"t\":{\"N\":\"" + anHourAgo + "\"}"));
        Object[] rename = {"--table", "orders", "--as", "renamed"};
        try (InterruptingProxy proxy =
                new InterruptingProxy(api, FATAL, request -> request.contains("\"by-g\""))) {
            assertThat(failure(restoreAt(proxy.url(), rename))).contains("http-" + FATAL);
        }

        CliResult result = restore(rename);

        assertThat(result.assertSuccess()).contains("with 3 items");
        assertThat(restore("--table=orders", "--as=renamed", "--only-missing").assertSuccess())
                .contains("with 3 items");
        assertThat(result.err()).contains("SSESpecification", "PointInTimeRecoverySpecification");
        assertThat(count("renamed", "by-l")).isEqualTo(1);
        assertThat(count("renamed", "by-g")).isEqualTo(1);
        assertThat(
                        dynamo.call("Scan", "{\"TableName\":\"renamed\",\"Select\":\"COUNT\"}")
                                .path("Count")
                                .asInt())
                .isEqualTo(3);
        JsonNode table = call("DescribeTable", "renamed").path("Table");
        for (String field :
                List.of(
                        "/AttributeDefinitions",
                        "/ProvisionedThroughput",
                        "/TableClassSummary",
                        "/DeletionProtectionEnabled",
                        "/GlobalSecondaryIndexes/1/Projection",
                        "/GlobalSecondaryIndexes/1/ProvisionedThroughput/WriteCapacityUnits")) {
            assertThat(table.at(field)).as(field).isEqualTo(original.at(field));
        }
    }

    @Test
    void errorsOfTheClusterAreRetriedUpToALimit() throws Exception {
        backup.file(STRONG, "retried", keys(0, 1));
        AtomicInteger failuresLeft = new AtomicInteger(2 * Retries.MAX_ATTEMPTS - 1);
        try (BackupStore store = BackupStore.at(backup.finish().toString());
                InterruptingProxy proxy =
                        new InterruptingProxy(
                                api,
                                503,
                                request ->
                                        request.startsWith("PUT")
                                                && failuresLeft.getAndDecrement() > 0)) {
            ApiClient node = new ApiClient(proxy.url());
            TargetCluster target = TargetCluster.connect(new MemberClients(node, List.of(node)));
            BackupManifest manifest = backup.manifest();
            RestoreSelection all = RestoreSelection.of(manifest, List.of(), List.of(), null);
            Backoff none = new Backoff(1, 1);

            assertThatThrownBy(() ->
                            new ClusterRestore(store, manifest, all, none)
                                    .run(
                                            target,
                                            work,
                                            new ClusterRestore.Options(false, false, false, false)))
                    .hasMessageContainingAll("http-503", "bucket 'retried'", "again to resume");
            new ClusterRestore(store, manifest, all, none)
                    .run(target, work, new ClusterRestore.Options(false, false, false, false));
        }
        assertThat(failuresLeft.get()).isEqualTo(-1);
        assertThat(contents("retried", "--strong")).isEqualTo(parse(keys(0, 1)));
    }

    @Test
    void theWorkDirectoryIsPrivateLockedAndNamedIfItIsFull() throws IOException {
        backup.file(ORDINARY, "work", keys(0, 1));
        RestoreSelection all = RestoreSelection.of(backup.manifest(), List.of(), List.of(), null);
        Path own;
        try (RestoreDirectory held =
                new RestoreDirectory(work, backup.manifest().id(), api.clusterId(), all)) {
            own = held.path();
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(own)))
                    .isEqualTo("rwx------");
            assertThat(failure(restore())).contains("already running");
        }
        Path copy = Files.createDirectories(own).resolve("current.gz");
        if (Files.exists(Path.of("/dev/full"))) {
            Files.createSymbolicLink(copy, Path.of("/dev/full"));
            assertThat(failure(restore())).contains("cannot write to " + copy, "--work");
        }
        restore().assertSuccess();
    }

    @Test
    void rolesAndMembersAreCheckedFirstAndEveryReplicaIsWritten() throws Exception {
        backup.properties("fast", "{\"r\":1,\"w\":1}")
                .file(ORDINARY, "fast", keys(0, 200))
                .file(ORDINARY, "other", keys(0, 1))
                .table("orders", PLAIN_TABLE);
        try (EmbeddedCluster three =
                new EmbeddedCluster(directory.resolve("three"), 3, new SettingSources())) {
            List<String> requests = new ArrayList<>();
            try (InterruptingProxy proxy =
                    new InterruptingProxy(three.api(0), FATAL, request -> !requests.add(request))) {
                restoreAt(proxy.url(), "--bucket", "fast", "--as", "all").assertSuccess();
            }
            assertThat(requests)
                    .filteredOn(request -> request.matches("(?s)POST /v1/batch.*|PUT /v1/kv/.*"))
                    .isNotEmpty()
                    .allMatch(request -> request.contains("-w=all") && request.contains("=strict"));

            three.kill(2);
            PartitionableCluster.await(
                    "the member is unreachable",
                    () -> !three.api(0).status().members().getLast().reachable());
            assertThat(failure(restoreAt(three.url(0)))).contains("unreachable: n3");
            restoreAt(three.url(0), "--bucket=fast", "--as=most", "--allow-missing")
                    .assertSuccess();

            Path admin = directory.resolve("admin");
            Files.writeString(
                    admin, three.run(0, "token", "create", "a", "--role=admin").assertSuccess());
            String token =
                    three.run(0, "token", "create", "b", "--role=write:fast", "--token-file", admin)
                            .assertSuccess();
            Path writer = Files.writeString(directory.resolve("writer"), token);
            assertThat(failure(restoreAt(three.url(0), "--allow-missing", "--token-file", writer)))
                    .contains("nothing was changed", "admin:fast", "write:other", "admin:orders");
        }
    }
}
