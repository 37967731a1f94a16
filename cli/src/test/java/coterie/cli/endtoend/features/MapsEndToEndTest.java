package coterie.cli.endtoend.features;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.client.Batch;
import coterie.client.BlockingMapBucket;
import coterie.client.ChangeOptions;
import coterie.client.ChangePage;
import coterie.client.Coterie;
import coterie.client.MapBucket;
import coterie.client.MapChanges;
import coterie.client.MapValue;
import coterie.client.Versioned;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.http.keys.body.MapDocument;
import coterie.http.protocol.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Maps through HTTP, batches, the Java client and the commands. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("ci")
class MapsEndToEndTest {

    private static final String HOME =
            "{\"counters\":{\"visits\":1},\"sets\":{\"tags\":[\"new\"]},"
                    + "\"registers\":{\"title\":\"Home\"},\"flags\":[\"public\"]}";

    private static final Instant FUTURE = Instant.parse("2999-01-01T00:00:00Z");

    private Path directory;
    private EmbeddedCluster cluster;
    private ApiClient api;
    private Coterie client;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        cluster = new EmbeddedCluster(directory.resolve("nodes"), 4, new SettingSources());
        api = cluster.api(0);
        client = cluster.client();
        for (int node = 0; node < 4; node++) {
            ApiClient nodeApi = cluster.api(node);
            await(
                    "maps are available",
                    () ->
                            nodeApi.request(
                                                    "POST",
                                                    "/v1/kv/first/k",
                                                    Map.of(
                                                            "Coterie-Request-Id",
                                                            "id",
                                                            "Coterie-TTL",
                                                            "1h"),
                                                    "{\"increment\":{\"n\":1}}".getBytes(UTF_8))
                                            .status()
                                    == 204);
        }
    }

    @AfterAll
    void stop() {
        client.close();
        cluster.close();
    }

    private ApiClient.ApiResponse post(String key, String json) {
        return api.request("POST", "/v1/kv/" + key, Map.of(), json.getBytes(UTF_8));
    }

    private static String text(ApiClient.ApiResponse response) {
        return response.status() + " " + new String(response.body(), UTF_8);
    }

    private String get(String key) {
        return text(api.get("/v1/kv/" + key));
    }

    private String updateAndGet(int node, String key, String json, Map<String, String> headers) {
        Map<String, String> all = new HashMap<>(headers);
        all.put("Prefer", "wait=5, Return=\"representation\"");
        return text(cluster.api(node).request("POST", "/v1/kv/" + key, all, json.getBytes(UTF_8)));
    }

    @Test
    void updateReturnsTheMapOnRequest() {
        String increment = "{\"increment\":{\"n\":1}}";
        for (int n = 1; n <= 8; n++) {
            String sum = "200 {\"counters\":{\"n\":" + n + "}}";
            Map<String, String> id = Map.of("Coterie-Request-Id", "id" + n);
            assertThat(updateAndGet(n % 4, "b/returned", increment, id)).isEqualTo(sum);
            assertThat(updateAndGet(0, "b/returned", increment, id)).isEqualTo(sum);
        }
        assertThat(updateAndGet(1, "b/returned", "{\"clear\":[\"n\"]}", Map.of()))
                .isEqualTo("200 {}");
        assertThat(
                        CliResult.run(
                                        "update",
                                        "b",
                                        "returned",
                                        "--enable",
                                        "f",
                                        "--print",
                                        "--url",
                                        cluster.url(0))
                                .out())
                .isEqualTo("{\"flags\":[\"f\"]}\n");
    }

    @Test
    void returnedMapHasTheUpdateWithAWeakQuorum() {
        Map<String, String> weak = Map.of("Coterie-R", "1", "Coterie-W", "1");
        for (int n = 0; n < 100; n++) {
            assertThat(updateAndGet(n % 4, "b/weak", "{\"enable\":[\"f" + n + "\"]}", weak))
                    .startsWith("200 ")
                    .contains("\"f" + n + "\"");
        }
    }

    @Test
    void mapIsReadAsSingleValueAndDisappearsWhenLastEntryIsRemoved() {
        ApiClient.ApiResponse created =
                post(
                        "pages/home",
                        "{\"increment\":{\"visits\":1},\"add\":{\"tags\":[\"new\"]},"
                                + "\"assign\":{\"title\":\"Home\"},\"enable\":[\"public\"]}");
        assertThat(created.status()).isEqualTo(204);
        assertThat(created.context()).isNull();
        assertThat(get("pages/home")).isEqualTo("200 " + HOME);
        assertThat(api.get("/v1/kv/pages/home").contentType()).isEqualTo(MapDocument.CONTENT_TYPE);

        post(
                        "pages/home",
                        "{\"assign\":{\"title\":{ \"a\":\n[1.10, 1e400] }},"
                                + "\"clear\":[\"title\",\"visits\"],\"disable\":[\"public\",\"absent\"]}")
                .requireSuccess();
        assertThat(get("pages/home"))
                .isEqualTo(
                        "200 {\"sets\":{\"tags\":[\"new\"]},\"registers\":{\"title\":{\"a\":[1.10,1e400]}}}");
        post("pages/home", "{\"remove\":{\"tags\":[\"new\"]}}").requireSuccess();
        assertThat(get("pages/home")).startsWith("200 {\"registers\"");

        post("pages/home", "{\"clear\":[\"title\"]}").requireSuccess();
        assertThat(get("pages/home")).startsWith("404");
    }

    static Stream<Arguments> badUpdates() {
        return Stream.of(
                arguments("", "the update is empty"),
                arguments("{\"add\":{}}", "the update is empty"),
                arguments("[]", "must be a JSON object"),
                arguments("{\"enable\":[\"a\"]} 1", "more follows"),
                arguments("{\"enable\":[\"a\"", "not JSON"),
                arguments("{\"assign\":{\"a\":[1", "not JSON"),
                arguments("{\"enable\":[\"a\"],\"incr\":{}}", "'incr'"),
                arguments("{\"enable\":[\"a\"],\"enable\":[]}", "'enable' twice"),
                arguments("{\"increment\":{\"n\":1,\"n\":2}}", "'n' twice"),
                arguments("{\"increment\":{\"n\":1.5}}", "the increment of 'n' is '1.5'"),
                arguments("{\"increment\":{\"n\":9223372036854775808}}", "64-bit"),
                arguments("{\"increment\":{\"\":1}}", "1 to 255"),
                arguments("{\"clear\":[\"" + "é".repeat(128) + "\"]}", "256 bytes"),
                arguments("{\"add\":{\"s\":\"x\"}}", "the set 's' is 'x'"),
                arguments("{\"add\":{\"s\":[1]}}", "must be a string"),
                arguments("{\"add\":{\"s\":[\"\\ud800\"]}}", "unpaired surrogate"),
                arguments("{\"add\":{\"s\":[\"" + "x".repeat(1_025) + "\"]}}", "1025 bytes"));
    }

    @ParameterizedTest
    @MethodSource("badUpdates")
    void invalidUpdateIsRejectedWithReasonAndChangesNothing(String json, String detail) {
        assertThat(text(post("bad/k", json))).startsWith("400").contains(detail);
        assertThat(get("bad/k")).startsWith("404");
    }

    @Test
    void mapsDoNotMixWithPlainValuesTouchesOrLastWriteWins() {
        String update = "{\"enable\":[\"a\"]}";
        api.request("PUT", "/v1/kv/mixed/plain", Map.of("Coterie-W", "all"), new byte[1])
                .requireSuccess();
        api.request("POST", "/v1/kv/mixed/map", Map.of("Coterie-W", "all"), update.getBytes(UTF_8))
                .requireSuccess();
        for (int node = 0; node < 4; node++) {
            assertThat(
                            text(
                                    cluster.api(node)
                                            .request(
                                                    "PUT",
                                                    "/v1/kv/mixed/map",
                                                    Map.of(),
                                                    new byte[1])))
                    .startsWith("409")
                    .contains("is a map");
        }
        assertThat(text(post("mixed/plain", update)))
                .startsWith("409")
                .contains("has a plain value");
        assertThatThrownBy(() -> client.maps("mixed").blocking().get("plain"))
                .hasMessageContaining("not a map");
        Map<String, String> ttl = Map.of("Coterie-TTL", "1h");
        assertThat(text(api.request("PATCH", "/v1/kv/mixed/map", ttl, null)))
                .startsWith("409")
                .contains("POST");
        assertThat(
                        text(
                                api.request(
                                        "POST",
                                        "/v1/kv/mixed/map",
                                        Map.of("Coterie-TTL", "0s"),
                                        update.getBytes(UTF_8))))
                .startsWith("400")
                .contains("Coterie-TTL");

        post("mixed/map", "{\"enable\":[\"b\"]}").requireSuccess();
        api.request(
                        "PUT",
                        "/v1/buckets/mixed",
                        Map.of(),
                        "{\"conflict\":\"last-write-wins\"}".getBytes(UTF_8))
                .requireSuccess();
        assertThat(text(post("mixed/map", update))).startsWith("409").contains("last-write-wins");
        assertThat(get("mixed/map")).isEqualTo("200 {\"flags\":[\"a\",\"b\"]}");
    }

    @Test
    void fullMapRejectsAdditionsButCanBeShrunk() {
        BlockingMapBucket maps = client.with("Coterie-W", "all").maps("full").blocking();
        maps.update(
                "k",
                map ->
                        map.add(
                                "s",
                                IntStream.range(0, 10_000)
                                        .mapToObj(Integer::toString)
                                        .toArray(String[]::new)));

        assertThat(text(post("full/k", "{\"add\":{\"s\":[\"more\"]}}")))
                .startsWith("409")
                .contains("too-many-siblings", "10000 entries");
        maps.update("k", map -> map.add("s", "more").remove("s", "0", "1"));

        assertThat(maps.get("k").set("s")).hasSize(9_999).contains("more");
    }

    @Test
    void concurrentIncrementsAreAllAppliedAndRetriedIncrementIsAppliedOnce() {
        MapBucket maps = client.maps("counts");
        IntStream.range(0, 200)
                .mapToObj(_ -> maps.update("k", map -> map.increment("n", 1)))
                .toList()
                .forEach(CompletableFuture::join);
        for (int node = 0; node < 4; node++) {
            cluster.run(
                            node,
                            "update",
                            "counts",
                            "k",
                            "--increment",
                            "n=-50",
                            "--request-id",
                            "once")
                    .assertSuccess();
        }

        assertThat(maps.get("k").join().counter("n")).isEqualTo(150);
    }

    @Test
    void removalWithOldContextKeepsReAddedElementAndWatchReportsIt() {
        BlockingMapBucket carts = client.maps("carts").blocking();
        carts.update("ann", cart -> cart.add("items", "tea", "milk").assign("due", Instant.EPOCH));
        Versioned<MapValue> earlier = carts.getVersioned("ann");
        carts.update("ann", cart -> cart.add("items", "tea"));

        carts.update("ann", cart -> cart.remove("items", "tea", "milk").seen(earlier));

        Versioned<MapValue> current = carts.watch(earlier);
        assertThat(current.value().orElseThrow().set("items")).containsExactly("tea");
        assertThat(carts.get("ann").register("due", Instant.class)).contains(Instant.EPOCH);
        assertThat(carts.keys("")).containsExactly("ann");
        carts.delete(current);
        assertThat(carts.get("ann")).isEqualTo(MapValue.EMPTY);
    }

    @Test
    void aBatchUpdatesAndReadsMaps() {
        MapBucket maps = client.maps("batched");
        Consumer<MapChanges> increment = map -> map.increment("n", 2).once("order-17");
        client.batch().update(maps, "k", increment).sendOrFail().join();
        Batch batch =
                client.batch()
                        .update(maps, "k", increment)
                        .update(maps, "k", map -> map.enable(""))
                        .get(maps, "k");

        List<Batch.Result> results = batch.send().join();

        assertThat(results.get(0).failure()).isEmpty();
        assertThat(results.get(1).failure().orElseThrow()).hasMessageContaining("1 to 255");
        assertThat(results.get(2).get(maps).value().orElseThrow().counter("n")).isEqualTo(2);
    }

    @Test
    void importReplacesMapsAndPlainValuesAndIsIdempotent() throws IOException {
        cluster.run(
                        0,
                        "update",
                        "from",
                        "a",
                        "--increment",
                        "visits=1",
                        "--add",
                        "tags=new",
                        "--assign",
                        "title=Home",
                        "--enable",
                        "public")
                .assertSuccess();
        for (int i = 0; i < 3; i++) {
            cluster.run(
                            i,
                            "update",
                            "from",
                            "b",
                            "--increment",
                            "n=" + Long.MIN_VALUE,
                            "--assign",
                            "r=[1.10, \"\uD83D\uDE00\"]")
                    .assertSuccess();
        }
        cluster.run(0, "put", "from", "c", "plain").assertSuccess();
        post("to/a", "{\"increment\":{\"visits\":7,\"other\":1}}").requireSuccess();
        cluster.run(0, "put", "to", "b", "plain").assertSuccess();
        post("to/c", "{\"enable\":[\"f\"]}").requireSuccess();
        Path file =
                Files.writeString(
                        directory.resolve("maps.ndjson"),
                        cluster.run(0, "export", "from").assertSuccess());

        assertThat(cluster.run(1, "import", "to", file).err()).contains("3 stored");

        assertThat(get("to/a")).isEqualTo("200 " + HOME);
        assertThat(get("to/b")).isEqualTo(get("from/b")).contains("-27670116110564327424", "1.10");
        assertThat(get("to/c")).isEqualTo("200 plain");
        assertThat(cluster.run(2, "import", "to", file).err()).contains("3 unchanged");
    }

    @Test
    void rejectedImportOfMapKeepsExistingPlainValue() throws IOException {
        post("source/k", "{\"add\":{\"tags\":[\"short\"]}}").requireSuccess();
        String line = cluster.run(0, "export", "source").assertSuccess();
        Path file =
                Files.writeString(
                        directory.resolve("rejected.ndjson"),
                        line.replace("short", "x".repeat(1_025)));
        cluster.run(0, "put", "kept", "k", "plain").assertSuccess();

        assertThat(cluster.run(0, "import", "kept", file).err()).contains("bad-request");

        assertThat(get("kept/k")).isEqualTo("200 plain");
    }

    @Test
    void updateCommandReportsInvalidOptions() {
        assertThat(cluster.run(0, "update", "b", "k").err()).contains("nothing to update");
        assertThat(cluster.run(0, "update", "b", "k", "--add", "tags").err())
                .contains("--add 'tags'");
        assertThat(cluster.run(0, "update", "b", "k", "--increment", "n=1.5").err())
                .contains("'n=1.5'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"ttl\":\"30d\"}", "{\"conflict\":\"last-write-wins\"}"})
    void mapIsImportedAfterBucketGetsTtlOrLastWriteWins(String properties) throws IOException {
        String bucket = "later" + properties.length();
        post(bucket + "/k", "{\"increment\":{\"n\":5}}").requireSuccess();
        api.request("PUT", "/v1/buckets/" + bucket, Map.of(), properties.getBytes(UTF_8))
                .requireSuccess();
        Path file =
                Files.writeString(
                        directory.resolve(bucket),
                        cluster.run(0, "export", bucket).assertSuccess());
        cluster.run(0, "delete", bucket, "k").assertSuccess();

        for (int run = 0; run < 3; run++) {
            cluster.run(0, "import", bucket, file).assertSuccess();
            cluster.run(0, "update", bucket, "k", "--increment=n=1", "--force").assertSuccess();
            assertThat(api.get("/v1/kv/" + bucket + "/k").expires()).isNull();
            assertThat(get(bucket + "/k")).isEqualTo("200 {\"counters\":{\"n\":6}}");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"10", "27670116110564327424"})
    void concurrentImportsOfAbsentKeyApplyCountersOnce(String total) {
        String json = "{\"counters\":{\"n\":" + total + "}}";
        byte[] body = Json.bytes(List.of(Map.of("map", json.getBytes(UTF_8))));
        for (int key = 0; key < 5; key++) {
            String path = "/v1/kv/overlap/" + total + key;
            IntStream.range(0, 4)
                    .mapToObj(node ->
                            CompletableFuture.runAsync(
                                    () ->
                                            cluster.api(node)
                                                    .request(
                                                            "PUT",
                                                            path.replace("/kv/", "/kv-import/"),
                                                            Map.of(),
                                                            body)
                                                    .requireSuccess(),
                                    Thread::startVirtualThread))
                    .toList()
                    .forEach(CompletableFuture::join);

            assertThat(text(api.get(path))).isEqualTo("200 " + json);
        }
    }

    @Test
    void updatesSetKeepAndRemoveTheExpiryAndStartAgainAfterIt() {
        Coterie all = client.with("Coterie-W", "all");
        MapBucket maps = all.maps("expiring");
        all.batch()
                .update(maps.expiringAt(FUTURE), "k", map -> map.increment("n", 1))
                .sendOrFail()
                .join();
        maps.update("k", map -> map.increment("n", 1)).join();
        assertThat(maps.blocking().expiresAt("k")).contains(FUTURE);
        maps.neverExpiring().update("k", map -> map.increment("n", 1)).join();
        assertThat(maps.blocking().expiresAt("k")).isEmpty();
        assertThat(maps.blocking().get("k").counter("n")).isEqualTo(3);

        maps.expiringAt(Instant.EPOCH).update("k", map -> map.enable("old")).join();
        assertThat(get("expiring/k")).startsWith("404");
        assertThat(maps.blocking().keys("")).isEmpty();
        maps.expiring(Duration.ofHours(1)).update("k", map -> map.increment("n", 1)).join();
        assertThat(get("expiring/k")).isEqualTo("200 {\"counters\":{\"n\":1}}");

        maps.expiringAt(Instant.EPOCH).update("k", map -> map.enable("old")).join();
        api.request("PUT", "/v1/kv/expiring/k", Map.of(), "plain".getBytes(UTF_8)).requireSuccess();
        assertThat(get("expiring/k")).isEqualTo("200 plain");
    }

    @Test
    void aBucketsTtlAppliesOnlyToUpdatesWithoutForce() {
        String update = "{\"enable\":[\"a\"]}";
        post("default/k", update).requireSuccess();
        api.request("PUT", "/v1/buckets/default", Map.of(), "{\"ttl\":\"1h\"}".getBytes(UTF_8))
                .requireSuccess();
        post("default/k?force=true", update).requireSuccess();
        assertThat(api.get("/v1/kv/default/k").expires()).isNull();

        String expires = post("default/k", update).expires();

        assertThat(api.get("/v1/kv/default/k").expires()).isNotNull().isEqualTo(expires);
    }

    @Test
    void aFeedReportsAnExpiredMapAsDeleted() {
        api.request("PUT", "/v1/buckets/fed", Map.of(), "{\"changes\":\"1h\"}".getBytes(UTF_8))
                .requireSuccess();
        await(
                "the feed is ready",
                () ->
                        IntStream.range(0, 4)
                                .allMatch(node ->
                                        cluster.api(node).get("/v1/changes/fed").status() == 200));
        BlockingMapBucket maps = client.maps("fed").expiring(Duration.ofSeconds(1)).blocking();
        String[] cursor = {maps.changes(ChangePage.NOW, ChangeOptions.DEFAULT).cursor()};
        maps.update("k", map -> map.increment("n", 1));

        await(
                "the expiry is reported",
                () -> {
                    ChangePage<MapValue> page = maps.changes(cursor[0], ChangeOptions.DEFAULT);
                    cursor[0] = page.cursor();
                    return page.events().stream().anyMatch(event -> event.value().isEmpty());
                });
    }

    @Test
    void importsAndRestoresKeepTheExpiry() throws IOException {
        cluster.run(0, "update", "saved", "a", "--increment=n=2", "--expires", FUTURE)
                .assertSuccess();
        cluster.run(0, "update", "saved", "b", "--increment=n=3").assertSuccess();
        cluster.run(0, "update", "saved", "c", "--enable=f", "--expires", Instant.EPOCH)
                .assertSuccess();
        cluster.run(0, "update", "imported", "b", "--increment=n=3", "--ttl=1h").assertSuccess();
        Path file =
                Files.writeString(
                        directory.resolve("saved.ndjson"),
                        cluster.run(0, "export", "saved").assertSuccess());
        Path backup = directory.resolve("backup");
        cluster.run(0, "backup-all", backup).assertSuccess();

        assertThat(cluster.run(1, "import", "imported", file).err()).contains("2 stored");
        assertThat(cluster.run(1, "import", "imported", file).err()).contains("2 unchanged");
        cluster.run(0, "restore-all", backup, "--bucket", "saved", "--as", "restored")
                .assertSuccess();

        for (String bucket : List.of("imported", "restored")) {
            BlockingMapBucket maps = client.maps(bucket).blocking();
            maps.update("a", map -> map.increment("n", 1));
            assertThat(maps.keys("")).containsExactly("a", "b");
            assertThat(maps.get("a")).isEqualTo(maps.get("b"));
            assertThat(maps.expiresAt("a")).contains(FUTURE);
            assertThat(maps.expiresAt("b")).isEmpty();
        }
    }

    @Test
    void statusWarnsBeforeTheSpaceForIdsIsFull(@TempDir Path data) throws Exception {
        SettingSources settings = new SettingSources();
        settings.flag(Setting.LIMITS_VALUE_BYTES, "1KiB");
        try (EmbeddedCluster small = new EmbeddedCluster(data, 1, settings);
                Coterie smallClient = small.client()) {
            BlockingMapBucket maps = smallClient.maps("busy").blocking();
            small.awaitClusterId();
            // The space of 5 KiB holds about 185 ids.
            IntStream.range(0, 160)
                    .forEach(_ -> maps.update("k", map -> map.increment("n", 1).once()));
            await("status warns", () -> small.run(0, "status").out().contains("bucket 'busy'"));

            maps.delete(maps.getVersioned("k"));
            await("the warning ends", () -> !small.run(0, "status").out().contains("request ids"));
        }
    }
}
