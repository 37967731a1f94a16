package coterie.cli.endtoend.upgrade;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Repeats the requests in a release's {@code expected.json}, and compares the responses, which may
 * have gained fields. Each entry is {@code [[method, path, body, headers], [status, body]]}. A
 * fifth field of the request is the number of the node that receives it. The section "always"
 * covers data that the release's backups also contain, and "after the backups" covers later writes.
 * "in the backups" covers what those writes replaced. From 0.9.0 on, the section "everywhere"
 * instead maps the path of each read to {@code [status, body]}.
 */
final class RecordedResponses {

    private static final Set<String> CONTEXT_FIELD = Set.of("context");
    private static final Set<String> VERSION_FIELDS =
            Set.of("context", "version", "dot", "writtenAt");
    private static final Set<String> UNORDERED_FIELDS = Set.of("siblings", "members");

    private final JsonNode recorded;
    private final List<ApiClient> nodes;
    private final Map<String, String> defaultHeaders =
            new HashMap<>(
                    Map.of("Content-Type", "application/json", ApiClient.TIMEOUT_HEADER, "25000"));

    RecordedResponses(Path directory, List<String> urls) throws IOException {
        this.recorded = ResponseJson.parse(Files.readAllBytes(directory.resolve("expected.json")));
        this.nodes = urls.stream().map(ApiClient::new).toList();
    }

    /** Opens only the release's test data. */
    String adminToken() {
        return recorded.required("admin token").asString();
    }

    void useAdminToken() {
        defaultHeaders.put("Authorization", "Bearer " + adminToken());
    }

    private JsonNode entries(String section) {
        return recorded.requiredAt("/" + section);
    }

    void assertSectionsMatch(String... sections) {
        for (String section : sections) {
            entries(section).forEach(entry -> assertResponse(entry, CONTEXT_FIELD));
        }
    }

    void assertSectionMatchesIfRecorded(String section) {
        recorded.path(section).forEach(entry -> assertResponse(entry, CONTEXT_FIELD));
    }

    /** Repeats each request until background replication has produced the recorded response. */
    void awaitSectionMatches(String section) {
        for (JsonNode entry : entries(section)) {
            await(
                    "the response matches " + entry,
                    () -> matchesEntry(entry, replay(entry), CONTEXT_FIELD));
        }
    }

    void assertSectionsMatchExceptVersions(String... sections) {
        for (String section : sections) {
            entries(section).forEach(entry -> assertResponse(entry, VERSION_FIELDS));
        }
    }

    /**
     * Ignores versions and skips DynamoDB requests (path "/"), because exports before 0.5.0 have
     * neither versions nor tables.
     */
    void assertSameAfterImport(String section) {
        for (JsonNode entry : entries(section)) {
            if (!entry.at("/0/1").asString().equals("/")) {
                assertResponse(entry, VERSION_FIELDS);
            }
        }
    }

    void assertReadsMatch() {
        assertReadsMatch(CONTEXT_FIELD);
    }

    void assertReadsMatchExceptVersions() {
        assertReadsMatch(VERSION_FIELDS);
    }

    private void assertReadsMatch(Set<String> ignored) {
        assertThat(entries("everywhere")).isNotEmpty();
        entries("everywhere")
                .forEachEntry((path, response) -> {
                    ArrayNode entry = JsonNodeFactory.instance.arrayNode();
                    entry.addArray().add("GET").add(path).addNull().addObject();
                    assertResponse(entry.add(response), ignored);
                });
    }

    /** Requires the data of 0.9.0. Only the sloppy buckets with R + W > N have changed. */
    void assertBucketPropertiesAreKept() {
        JsonNode tuned = get("/v1/buckets/tuned", Map.of());
        assertThat(tuned.path("r")).hasToString("1");
        assertThat(tuned.path("quorum").asString()).as("with R + W = N").isEqualTo("sloppy");
        assertThat(List.of("plain", "available", "exact", "latest"))
                .map(bucket -> get("/v1/buckets/" + bucket, Map.of()).path("quorum").asString())
                .containsOnly("strict");
        assertThat(get("/v1/buckets/latest", Map.of()).path("conflict").asString())
                .isEqualTo("last-write-wins");
    }

    /** Waits until all nodes see the upgrade as final. */
    void awaitFinalUpgrade() {
        for (ApiClient node : nodes) {
            await(
                    "the upgrade is final",
                    () -> node.getJson("/v1/cluster/upgrade").required("final").asBoolean());
        }
    }

    /** Waits until the first node rejects reads for this reason. */
    void awaitRejection(String reason) {
        await(
                "reads are rejected with: " + reason,
                () ->
                        new String(nodes.getFirst().get("/v1/kv/b/k").body(), UTF_8)
                                .contains(reason));
    }

    /** Reads each key only once, as soon as the node serves. */
    void assertHintedWritesAreKept(String section) {
        assertThat(entries(section))
                .isNotEmpty()
                .allSatisfy(path -> assertValue(path.asString(), Map.of(), "hinted"));
    }

    /** Requires the data of 0.10.0, whose counters have request ids and removals. */
    void assertTablesCountersAndSloppyBucketAreKept() {
        Map<String, String> all = Map.of("Coterie-R", "all", "Coterie-W", "all");
        assertScanMatches("items", "{\"TableName\":\"orders\"}");
        assertScanMatches("index", "{\"TableName\":\"orders\",\"IndexName\":\"by-state\"}");
        assertThat(dynamoDb("DescribeTimeToLive", "{\"TableName\":\"orders\"}"))
                .isEqualTo(entries("tables/time to live/1"));
        assertThat(get("/v1/buckets/available", all).path("quorum").asString()).isEqualTo("sloppy");
        entries("counts")
                .forEachEntry((key, count) -> {
                    String path = "/v1/kv/pages/" + key;
                    call(1, "POST", path, all, "{\"increment\":{\"visits\":1}}").requireSuccess();
                    assertThat(get(path, all).at("/counters/visits").asInt())
                            .as(path)
                            .isEqualTo(count.asInt() + 1);
                });
    }

    /** A restored table has another id, and so another order. */
    private void assertScanMatches(String name, String request) {
        assertThat(dynamoDb("Scan", request).required("Items"))
                .containsExactlyInAnyOrderElementsOf(entries("tables/" + name + "/1/Items"));
    }

    private JsonNode dynamoDb(String operation, String request) {
        Map<String, String> headers =
                Map.of(
                        "Content-Type",
                        "application/x-amz-json-1.0",
                        "X-Amz-Target",
                        "DynamoDB_20120810." + operation);
        return ResponseJson.parse(call(1, "POST", "/", headers, request).requireSuccess().body());
    }

    void assertContextWorks() {
        String path = "/v1/kv/plain/edited";
        String context = entries("context").asString();
        Map<String, String> headers =
                Map.of("Coterie-Context", context, "Coterie-R", "all", "Coterie-W", "all");
        call(1, "PUT", path, headers, "\"new\"").requireSuccess();
        assertValue(path, Map.of(), "new");
    }

    /** The feed's cursor expires 90 days after it was recorded. */
    void assertCursorWorks() {
        if (Instant.now().getEpochSecond() < entries("cursor expires").asLong()) {
            assertThat(liveKeysInFeed("exact", entries("cursor").asString())).contains("later");
        }
    }

    private void assertValue(String path, Map<String, String> headers, String value) {
        assertThat(get(path, headers).stringValue(null)).as(path).isEqualTo(value);
    }

    /** Requires the data of 0.3.0. */
    void assertMapUpdateAndChangeFeedWork() {
        String update = "{\"increment\":{\"visits\":1},\"remove\":{\"tags\":[\"a\"]}}";
        call(1, "POST", "/v1/kv/pages/home", Map.of("Coterie-W", "all"), update).requireSuccess();
        JsonNode map = get("/v1/kv/pages/home", Map.of("Coterie-R", "all"));
        assertThat(map.at("/counters/visits").asInt()).isEqualTo(43);
        assertThat(map.at("/sets/tags")).hasToString("[\"c\"]");
        assertChangeFeedListsLiveKeys();
    }

    /**
     * Requires the data of 0.4.0, whose maps have folded request ids, blocks of ids and patches.
     */
    void assertLargeMapUpdatesAndChangeFeedWork() {
        String increment = "{\"increment\":{\"c0\":1}}";
        assertThat(updateTwice("folded", increment).at("/counters/c0").asInt()).isEqualTo(41);
        assertThat(updateTwice("blocks", increment).at("/counters/c0").asInt()).isEqualTo(104);
        assertThat(updateTwice("large", "{\"remove\":{\"tags\":[\"t0100\"]}}").at("/sets/tags"))
                .map(JsonNode::asString)
                .contains("t0101")
                .doesNotContain("t0100");
        assertChangeFeedListsLiveKeys();
    }

    /**
     * Requires the data of 0.5.0 or later, which has a bucket with {@code overwrite}, and expiring
     * maps.
     */
    void assertOverwritesExpiringMapsAndChangeFeedWork() {
        Map<String, String> all = Map.of("Coterie-R", "all", "Coterie-W", "all");
        call(1, "PUT", "/v1/kv/profiles/ann", all, "\"later\"").requireSuccess();
        assertThat(get("/v1/kv/profiles/ann", all).asString()).isEqualTo("later");

        String increment = "{\"increment\":{\"visits\":1}}";
        assertThat(updateTwice("renewed", increment)).hasToString("{\"counters\":{\"visits\":3}}");
        assertThat(updateTwice("expired", increment)).hasToString("{\"counters\":{\"visits\":1}}");
        String expiry = "/siblings/0/expiresAt";
        assertThat(get("/v1/siblings/pages/renewed", all).at(expiry).stringValue(null))
                .startsWith("2102");
        assertThat(get("/v1/siblings/pages/expired", all).at(expiry).stringValue(null)).isNull();
        assertChangeFeedListsLiveKeys();
    }

    /**
     * A stored tag lets a resend cancel its write, and a stored cancellation rejects an attempt
     * that arrives late. Data from before 0.7.0, which records no takeovers either, has no
     * attempts.
     */
    void assertStoredAttemptsAreCancelled() {
        if (!recorded.has("takeovers")) {
            return;
        }
        assertThat(attempt("PUT", "tagged", "a1.2", "\"second\"")).hasToString("\"second\"");
        assertThat(attempt("PUT", "cancelling", "a2.1", "\"late\"")).hasToString("\"resent\"");
        assertThat(attempt("POST", "map", "a3.1", "{\"add\":{\"s\":[\"removed\"]}}"))
                .hasToString("{\"sets\":{\"s\":[\"kept\"]}}");
    }

    /** Sends an attempt of a write, and returns the key's value afterwards. */
    private JsonNode attempt(String method, String key, String attempt, String body) {
        String path = "/v1/kv/resent/" + key;
        Map<String, String> all = Map.of("Coterie-R", "all", "Coterie-W", "all");
        Map<String, String> headers = new HashMap<>(all);
        headers.put("Coterie-Attempt", "0".repeat(14) + attempt);
        if (method.equals("POST")) {
            headers.put("Coterie-Request-Id", attempt.substring(0, 2));
        }
        call(1, method, path, headers, body);
        return get(path, all);
    }

    /** The JSON values that every replica of the bucket "seats" must have, by key. */
    Map<String, JsonNode> strongKeys() {
        Map<String, JsonNode> values = new HashMap<>();
        entries("strong keys").forEachEntry(values::put);
        return values;
    }

    void assertTakeoversMatch() {
        for (JsonNode member : get("/v1/cluster", Map.of()).required("members")) {
            JsonNode expected = entries("takeovers").required(member.required("id").asString());
            assertThat(matches(expected, member.path("takeover"), "", Set.of()))
                    .as("%s has the takeover %s", member, expected)
                    .isTrue();
        }
    }

    List<String> keysOnlyInReplacedDirectory() {
        return entries("only in the replaced directory")
                .valueStream()
                .map(key -> "cache/" + key.asString())
                .toList();
    }

    void awaitSafe() {
        try {
            await("the cluster is safe", this::isSafe);
        } catch (AssertionError e) {
            throw new AssertionError("the cluster is not safe: " + safety(), e);
        }
    }

    private boolean isSafe() {
        return safety().required("verdict").asString().equals("safe");
    }

    private JsonNode safety() {
        return get("/v1/cluster/safety", Map.of());
    }

    void assertLossesAreReportedAndFail(String section) {
        entries(section + "/named")
                .forEachEntry((kind, names) ->
                        await(
                                "the lost " + kind + " include " + names,
                                () ->
                                        reportedLosses(kind)
                                                .containsAll(names.valueStream().toList())));
        assertThat(isSafe()).as("the cluster is safe").isFalse();
        for (JsonNode path : entries(section + "/lost")) {
            Map<String, String> timeout = Map.of(ApiClient.TIMEOUT_HEADER, "2000");
            assertThat(call(1, "GET", path.asString(), timeout, null, Set.of(429)).status())
                    .as("%s", path)
                    .isEqualTo(503);
        }
    }

    private List<JsonNode> reportedLosses(String kind) {
        return nodes.stream()
                .flatMap(node ->
                        node.getJson("/v1/node/scrub").requiredAt("/lost/" + kind).valueStream())
                .toList();
    }

    /**
     * Each new epoch makes members find out again whether strong keys are lost, and {@code
     * accept-loss} spares them meanwhile. So that loss may be reported only afterwards.
     */
    void acceptLosses() {
        requestAcceptance();
        await("the cluster is safe, or has lost strong keys", () -> isSafe() || lostStrongKeys());
        if (lostStrongKeys()) {
            requestAcceptance();
        }
    }

    private boolean lostStrongKeys() {
        return safety().toString().contains("too few replicas of the strong keys");
    }

    private void requestAcceptance() {
        await(
                "the losses are accepted",
                () -> {
                    String path =
                            "/v1/cluster/accept-loss?epoch="
                                    + get("/v1/cluster", Map.of()).required("epoch");
                    return call(1, "POST", path, Map.of(), null).status() == 202;
                });
    }

    void assertLostKeysAreAbsent(String section) {
        for (JsonNode path : entries(section + "/lost")) {
            assertThat(call(1, "GET", path.asString(), Map.of(), null).status())
                    .as("%s", path)
                    .isEqualTo(404);
        }
    }

    /** Each entry of the section is a path and the SHA-256 of its value. */
    void assertDigestsMatch(String section) throws NoSuchAlgorithmException {
        for (JsonNode entry : entries(section)) {
            String path = entry.get(0).asString();
            byte[] value = call(1, "GET", path, Map.of(), null).body();
            assertThat(MessageDigest.getInstance("SHA-256").digest(value))
                    .as(path)
                    .asHexString()
                    .isEqualToIgnoringCase(entry.get(1).asString());
        }
    }

    /**
     * A repair could hide a misread. The first scrub adds checksums, and the second checks them.
     */
    void assertNoCorruption() {
        for (int node = 1; node <= nodes.size(); node++) {
            scrub(node);
            scrub(node);
            byte[] metrics = call(node, "GET", "/metrics", Map.of(), null).body();
            assertThat(new String(metrics, UTF_8).lines())
                    .filteredOn(line -> line.startsWith("coterie_storage_damaged_records"))
                    .isNotEmpty()
                    .allMatch(line -> line.matches(".* 0(\\.0)?"));
        }
    }

    private void scrub(int node) {
        String path = "/v1/node/scrub";
        call(node, "POST", path, Map.of(), null).requireSuccess();
        await(
                "n" + node + " is scrubbed",
                () -> {
                    JsonNode state =
                            ResponseJson.parse(call(node, "GET", path, Map.of(), null).body());
                    return state.required("hasAllChecksums").asBoolean()
                            && !state.required("running").asBoolean();
                });
    }

    /** The data of 0.4.0 does not record its lock's last fencing token, which is 3. */
    void assertFencingTokenIncreases() {
        String request = "{\"owner\":\"bob\",\"wait\":\"5s\"}";
        byte[] grant =
                call(1, "POST", "/v1/locks/audit", Map.of(), request).requireSuccess().body();
        assertThat(ResponseJson.parse(grant).required("token").asLong())
                .isGreaterThan(recorded.path("fencing token").asLong(3));
    }

    /** Sends the update to the first and last node with one request id. Returns the map. */
    private JsonNode updateTwice(String key, String update) {
        String path = "/v1/kv/pages/" + key;
        Map<String, String> headers = Map.of("Coterie-W", "all", "Coterie-Request-Id", "later");
        call(1, "POST", path, headers, update).requireSuccess();
        call(nodes.size(), "POST", path, headers, update).requireSuccess();
        return get(path, Map.of("Coterie-R", "all"));
    }

    private void assertChangeFeedListsLiveKeys() {
        assertThat(liveKeysInFeed("carts", "start")).containsOnly("ann", "bob");
    }

    private Set<String> liveKeysInFeed(String bucket, String since) {
        String feed = "/v1/changes/" + bucket + "?wait=1s&since=";
        Set<String> live = new HashSet<>();
        AtomicReference<String> cursor = new AtomicReference<>(since);
        await(
                "the feed has caught up",
                () -> {
                    JsonNode page = get(feed + cursor.get(), Map.of());
                    page.required("events")
                            .valueStream()
                            .filter(event -> !event.path("deleted").asBoolean())
                            .forEach(event -> live.add(event.required("key").asString()));
                    cursor.set(page.required("cursor").asString());
                    return page.required("caughtUp").asBoolean();
                });
        return live;
    }

    /** The only response that may change: a sloppy bucket with R + W > N becomes strict. */
    private static boolean becomesStrict(JsonNode entry) {
        JsonNode properties = entry.at("/1/1");
        return entry.at("/0/1").asString().startsWith("/v1/buckets/")
                && properties.path("quorum").asString().equals("sloppy")
                && ApiClient.quorumsOverlap(properties);
    }

    private void assertResponse(JsonNode entry, Set<String> ignored) {
        if (becomesStrict(entry)) {
            JsonNode strict = entry.deepCopy();
            ((ObjectNode) strict.at("/1/1")).put("quorum", "strict");
            await(
                    "the response matches " + strict,
                    () -> matchesEntry(strict, replay(entry), ignored));
            return;
        }
        ApiClient.ApiResponse response = replay(entry);
        assertThat(matchesEntry(entry, response, ignored))
                .as(
                        "%s now returns %d %s",
                        entry, response.status(), new String(response.body(), UTF_8))
                .isTrue();
    }

    private ApiClient.ApiResponse replay(JsonNode entry) {
        JsonNode request = entry.get(0);
        Map<String, String> headers = new HashMap<>();
        request.get(3).forEachEntry((name, value) -> headers.put(name, value.asString()));
        String body = request.hasNonNull(2) ? request.get(2).toString() : null;
        int node = request.path(4).asInt(1);
        return call(node, request.get(0).asString(), request.get(1).asString(), headers, body);
    }

    private static boolean matchesEntry(
            JsonNode entry, ApiClient.ApiResponse response, Set<String> ignored) {
        return response.status() == entry.at("/1/0").asInt()
                && (response.status() > 300
                        || matches(
                                entry.at("/1/1"),
                                ResponseJson.parse(response.body()),
                                "",
                                ignored));
    }

    private static boolean matches(
            JsonNode expected, JsonNode actual, String field, Set<String> ignored) {
        if (expected.isNull()) {
            return actual.isNull() || actual.isMissingNode();
        }
        if (expected.isObject()) {
            return actual.isObject()
                    && expected.propertyStream()
                            .map(Map.Entry::getKey)
                            .filter(name -> !ignored.contains(name))
                            .allMatch(name ->
                                    matches(expected.get(name), actual.path(name), name, ignored));
        }
        if (!expected.isArray() || !actual.isArray() || expected.size() != actual.size()) {
            return expected.equals(actual);
        }
        if (UNORDERED_FIELDS.contains(field)) {
            return expected.valueStream()
                    .allMatch(element ->
                            actual.valueStream()
                                    .anyMatch(other -> matches(element, other, "", ignored)));
        }
        return IntStream.range(0, expected.size())
                .allMatch(i -> matches(expected.get(i), actual.get(i), "", ignored));
    }

    private JsonNode get(String path, Map<String, String> headers) {
        return ResponseJson.parse(call(1, "GET", path, headers, null).requireSuccess().body());
    }

    /** Retries while the nodes recover. */
    private ApiClient.ApiResponse call(
            int node,
            String method,
            String path,
            Map<String, String> headers,
            @Nullable String body) {
        return call(node, method, path, headers, body, Set.of(429, 500, 503));
    }

    private ApiClient.ApiResponse call(
            int node,
            String method,
            String path,
            Map<String, String> headers,
            @Nullable String body,
            Set<Integer> retriedStatuses) {
        Map<String, String> allHeaders = new HashMap<>(defaultHeaders);
        if (headers.containsKey("X-Amz-Target")) {
            allHeaders.remove(ApiClient.TIMEOUT_HEADER); // that API has a fixed timeout
        }
        allHeaders.putAll(headers);
        AtomicReference<ApiClient.ApiResponse> response = new AtomicReference<>();
        await(
                path + " is served",
                () -> {
                    response.set(
                            nodes.get(node - 1)
                                    .request(
                                            method,
                                            path,
                                            allHeaders,
                                            body == null ? null : body.getBytes(UTF_8)));
                    return !retriedStatuses.contains(response.get().status());
                });
        return response.get();
    }
}
