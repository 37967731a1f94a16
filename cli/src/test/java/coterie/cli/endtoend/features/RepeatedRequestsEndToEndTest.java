package coterie.cli.endtoend.features;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Ids, contexts and kept expiries over HTTP, through nodes that must forward some of the writes.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("ci")
class RepeatedRequestsEndToEndTest {

    private static final String SOON = "2099-01-01T00:00:00.000Z";
    private static final String LATER = "2999-01-01T00:00:00.000Z";

    private EmbeddedCluster cluster;
    private int requests;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster = new EmbeddedCluster(directory, 4, new SettingSources()).awaitClusterId();
        cluster.awaitSafe();
        send("PUT", "/v1/buckets/cache", "{\"ttl\":\"1h\"}").requireSuccess();
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    /** The options are pairs of a header's name, without its prefix, and its value. */
    private ApiClient.ApiResponse send(
            String method, String target, String body, String... options) {
        Map<String, String> headers = new HashMap<>(Map.of("Content-Type", "application/json"));
        for (int i = 0; i < options.length; i += 2) {
            headers.put("Coterie-" + options[i], options[i + 1]);
        }
        return cluster.api(requests++ % 4).request(method, target, headers, body.getBytes(UTF_8));
    }

    private ApiClient.ApiResponse get(String target) {
        return cluster.api(requests++ % 4).get(target);
    }

    private String text(String target) {
        return new String(get(target).body(), UTF_8);
    }

    @Test
    void mapTellsARepeatFromAnotherUpdateWithTheSameId() {
        String key = "/v1/kv/points/ann";
        send("POST", key, "{\"increment\":{\"n\":30},\"enable\":[\"a\",\"b\"]}", "Request-Id", "o")
                .requireSuccess();
        send("POST", key, "{\"enable\":[\"b\",\"a\"], \"increment\":{\"n\":30}}", "Request-Id", "o")
                .requireSuccess();

        assertThat(
                        send("POST", key, "{\"increment\":{\"m\":30}}", "Request-Id", "o")
                                .isProblem("id-in-use"))
                .isTrue();
        assertThat(
                        send(
                                        "POST",
                                        key,
                                        "{\"increment\":{\"n\":30},\"enable\":[\"a\",\"b\"]}",
                                        "Request-Id",
                                        "o",
                                        "TTL",
                                        "1h")
                                .isProblem("id-in-use"))
                .isTrue();
        assertThat(text(key)).isEqualTo("{\"counters\":{\"n\":30},\"flags\":[\"a\",\"b\"]}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"POST", "DELETE"})
    void removalKeepsTheIncrementsThatFollowedItsRead(String method) {
        String key = "/v1/kv/hits/" + method;
        send("POST", key, "{\"increment\":{\"n\":5}}", "W", "all").requireSuccess();
        String context = get(key).context();
        for (int node = 0; node < 4; node++) {
            send("POST", key, "{\"increment\":{\"n\":1}}").requireSuccess();
        }
        send(method, key, method.equals("POST") ? "{\"clear\":[\"n\"]}" : "", "Context", context)
                .requireSuccess();

        assertThat(text(key)).isEqualTo("{\"counters\":{\"n\":4}}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"kv", "strong"})
    void writeKeepsTheExpiryOrElseGetsTheBuckets(String space) {
        String key = "/v1/" + space + "/cache/kept";
        send("PUT", key, "1", "TTL", "keep").requireSuccess();
        assertThat(get(key).expires()).isLessThan(SOON);
        send("PATCH", key, "", "Expires", LATER).requireSuccess();
        send("PUT", key, "2", "TTL", "keep", "Overwrite", "true").requireSuccess();

        assertThat(get(key).expires()).isEqualTo(LATER);
        assertThat(text(key)).isEqualTo("2");
    }

    @Test
    void writeKeepsATouchThatFollowedItsRead() {
        String key = "/v1/kv/cache/touched";
        String context = send("PUT", key, "1", "Expires", SOON).context();
        send("PATCH", key, "", "Expires", LATER).requireSuccess();
        send("PUT", key, "2", "TTL", "keep", "Context", context).requireSuccess();

        assertThat(get(key).expires()).isEqualTo(LATER);
    }

    @Test
    void mapKeepsItsExpiryOrElseGetsTheBuckets() {
        String key = "/v1/kv/cache/map";
        send("POST", key, "{\"enable\":[\"a\"]}", "TTL", "keep").requireSuccess();
        assertThat(get(key).expires()).isLessThan(SOON);
        send("POST", key, "{\"enable\":[\"b\"]}", "Expires", LATER).requireSuccess();
        send("POST", key, "{\"enable\":[\"c\"]}", "TTL", "keep").requireSuccess();

        assertThat(get(key).expires()).isEqualTo(LATER);
    }

    @ParameterizedTest
    @ValueSource(strings = {"kv", "strong"})
    void resentTouchLeavesALaterExpiry(String space) {
        String key = "/v1/" + space + "/cache/resent";
        send("PUT", key, "1").requireSuccess();
        send("PATCH", key, "", "Expires", SOON, "Attempt", "0000000000000007.1").requireSuccess();
        send("PATCH", key, "", "Expires", LATER).requireSuccess();
        send("PATCH", key, "", "Expires", SOON, "Attempt", "0000000000000007.2;age=50")
                .requireSuccess();

        assertThat(get(key).expires()).isEqualTo(LATER);
        assertThat(text(key)).isEqualTo("1");
    }

    @Test
    void requestOfABatchHasAnAttemptOfItsOwn() {
        String delete = "{\"requests\":[{\"op\":\"delete\",\"bucket\":\"notes\",\"key\":\"k\"%s}]}";
        send("POST", "/v1/batch", delete.formatted(""), "Attempt", "0000000000000008.1")
                .requireSuccess();
        send("PUT", "/v1/kv/notes/k", "1").requireSuccess();
        var resent =
                send(
                        "POST",
                        "/v1/batch",
                        delete.formatted(",\"attempt\":\"0000000000000008.2;age=50\""));

        assertThat(resent.json().at("/results/0/status").asInt()).isEqualTo(204);
        assertThat(text("/v1/kv/notes/k")).isEqualTo("1");
    }

    @Test
    void resendThatNothingProtectsHasAnUnknownOutcome() {
        var resent =
                send(
                        "POST",
                        "/v1/kv/points/bob",
                        "{\"increment\":{\"n\":1}}",
                        "Attempt",
                        "0000000000000009.2;age=50");

        assertThat(resent.status()).isEqualTo(409);
        assertThat(new String(resent.body(), UTF_8)).contains("\"outcome\":\"unknown\"");
    }
}
