package coterie.http.keys;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.WriteOutcome;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.storage.update.Change;
import coterie.storage.version.Attempt;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How {@code Coterie-Attempt} reaches the writes of a request. */
class AttemptHeaderTest {

    private static final String HEADER = "Coterie-Attempt: 9f3c61d2a07b5E48.12";

    @AutoClose private final ApiServer api = new ApiServer(3);

    @Test
    void writeGetsItsAttemptAndACancelledOneIsAConflict() {
        api.store.nextWrite = new WriteOutcome.Rejected(Change.Cancelled.CANCELLED);

        RawClient.Response response = api.put("/v1/kv/b/k", "v", HEADER);

        assertThat(response.status()).isEqualTo(409);
        assertThat(response.json().get("type").asString()).endsWith("conflict");
        assertThat(api.store.puts)
                .extracting(put -> put.options().attempt())
                .containsExactly(new Attempt(0x9f3c61d2a07b5e48L, 12));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "1.1",
                "9f3c61d2a07b5e48",
                "9f3c61d2a07b5e48.",
                "9f3c61d2a07b5e48.0",
                "9f3c61d2a07b5e48.-1",
                "9f3c61d2a07b5e48.+1",
                "9f3c61d2a07b5e48.1.1",
                "9f3c61d2a07b5e48.2147483648",
                "9f3c61d2a07b5e4x.1",
                "9f3c61d2a07b5e480.1"
            })
    void malformedAttemptIsNamed(String text) {
        RawClient.Response response = api.put("/v1/kv/b/k", "v", "Coterie-Attempt: " + text);

        assertThat(response.status()).isEqualTo(400);
        assertThat(response.text()).contains("Coterie-Attempt", text, "16 hexadecimal digits");
        assertThat(api.store.puts).isEmpty();
    }

    @Test
    void batchGivesItToEachKeyWithASingleWrite() {
        String lines =
                """
                {"op":"put","bucket":"b","key":"twice","text":"1"}
                {"op":"get","bucket":"b","key":"once"}
                {"op":"put","bucket":"b","key":"once","text":"2"}
                {"op":"put","bucket":"b","key":"twice","text":"3"}
                """;
        try (RawClient client = api.client()) {
            client.request(
                    "POST",
                    "/v1/batch",
                    lines.getBytes(UTF_8),
                    "Content-Type: " + BatchRoute.NDJSON_TYPE,
                    HEADER);
        }

        assertThat(api.store.puts)
                .extracting(put -> put.key() + " " + put.options().attempt())
                .containsExactlyInAnyOrder(
                        "b/twice null", "b/twice null", "b/once 9f3c61d2a07b5e48.12");
    }
}
