package coterie.cli.endtoend.upgrade;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Repeats the requests in a release's {@code expected.json}, and compares the responses, which may
 * have gained fields. Each entry is {@code [[method, path, body, headers], [status, body]]}. The
 * section "always" covers data that the release's backups also contain, and "after the backups"
 * covers later writes.
 */
final class RecordedResponses {

    private final JsonNode recorded;
    private final ApiClient api;

    RecordedResponses(Path directory, String url) throws IOException {
        this.recorded = ResponseJson.parse(Files.readAllBytes(directory.resolve("expected.json")));
        this.api = new ApiClient(url);
    }

    void assertSectionMatches(String section) {
        recorded.required(section).forEach(entry -> assertResponse(entry, Set.of("context")));
    }

    /**
     * Ignores versions and skips DynamoDB requests (path "/"), because an import restores neither
     * versions nor tables.
     */
    void assertSameAfterImport() {
        for (JsonNode entry : recorded.required("always")) {
            if (!entry.at("/0/1").asText().equals("/")) {
                assertResponse(entry, Set.of("context", "version", "dot", "writtenAt"));
            }
        }
    }

    void assertMapUpdateAndChangeFeedWork() {
        String update = "{\"increment\":{\"visits\":1},\"remove\":{\"tags\":[\"a\"]}}";
        call("POST", "/v1/kv/pages/home", Map.of("Coterie-W", "all"), update).requireSuccess();
        JsonNode map = get("/v1/kv/pages/home", Map.of("Coterie-R", "all"));
        assertThat(map.at("/counters/visits").asInt()).isEqualTo(43);
        assertThat(map.at("/sets/tags")).hasToString("[\"c\"]");

        Set<String> live = new HashSet<>();
        AtomicReference<String> cursor = new AtomicReference<>("start");
        await(
                "the feed has caught up",
                () -> {
                    JsonNode page =
                            get("/v1/changes/carts?wait=1s&since=" + cursor.get(), Map.of());
                    page.required("events")
                            .valueStream()
                            .filter(event -> !event.path("deleted").asBoolean())
                            .forEach(event -> live.add(event.required("key").asText()));
                    cursor.set(page.required("cursor").asText());
                    return page.required("caughtUp").asBoolean();
                });
        assertThat(live).containsOnly("ann", "bob");
    }

    private void assertResponse(JsonNode entry, Set<String> ignored) {
        JsonNode request = entry.get(0);
        Map<String, String> headers = new HashMap<>();
        request.get(3).forEachEntry((name, value) -> headers.put(name, value.asText()));
        String body = request.hasNonNull(2) ? request.get(2).toString() : null;
        ApiClient.ApiResponse response =
                call(request.get(0).asText(), request.get(1).asText(), headers, body);
        assertThat(response.status()).as("%s", request).isEqualTo(entry.at("/1/0").asInt());
        if (response.status() <= 300) {
            JsonNode actual = ResponseJson.parse(response.body());
            assertThat(matches(entry.at("/1/1"), actual, "", ignored))
                    .as("%s now returns %s", entry, actual)
                    .isTrue();
        }
    }

    private static boolean matches(
            JsonNode expected, JsonNode actual, String field, Set<String> ignored) {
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
        if (field.equals("siblings")) {
            return expected.valueStream()
                    .allMatch(sibling ->
                            actual.valueStream()
                                    .anyMatch(other -> matches(sibling, other, "", ignored)));
        }
        return IntStream.range(0, expected.size())
                .allMatch(i -> matches(expected.get(i), actual.get(i), "", ignored));
    }

    private JsonNode get(String path, Map<String, String> headers) {
        return ResponseJson.parse(call("GET", path, headers, null).requireSuccess().body());
    }

    /** Retries while the nodes recover. */
    private ApiClient.ApiResponse call(
            String method, String path, Map<String, String> headers, @Nullable String body) {
        Map<String, String> allHeaders = new HashMap<>(headers);
        allHeaders.putIfAbsent("Content-Type", "application/json");
        AtomicReference<ApiClient.ApiResponse> response = new AtomicReference<>();
        await(
                path + " is served",
                () -> {
                    response.set(
                            api.request(
                                    method,
                                    path,
                                    allHeaders,
                                    body == null ? null : body.getBytes(UTF_8)));
                    return !Set.of(429, 500, 503).contains(response.get().status());
                });
        return response.get();
    }
}
