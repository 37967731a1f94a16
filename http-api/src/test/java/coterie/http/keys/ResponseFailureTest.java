package coterie.http.keys;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.PutRequest;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.http.keys.body.ObjectDocument;
import coterie.ring.Key;
import coterie.storage.version.Content;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** A failure while building a response affects only that request. */
class ResponseFailureTest {

    @AutoClose private final ApiServer api = new ApiServer(3);

    /**
     * Stores a value directly, because HTTP could not carry every content type that an embedding
     * application can.
     */
    private void store(String key, String contentType) {
        byte[] value = key.getBytes(StandardCharsets.UTF_8);
        api.store.put(
                new PutRequest(
                        Key.of("b", value),
                        new Content(contentType, value),
                        null,
                        null,
                        null,
                        null,
                        TimeUnit.SECONDS.toNanos(5)),
                _ -> {});
    }

    @Test
    void unwritableResponseBecomes500AndConnectionStaysOpen() {
        store("unsendable", "text/plain\r\nEvil: 1");
        store("fine", "text/plain");
        try (RawClient client = api.client()) {
            RawClient.Response failed = client.request("GET", "/v1/kv/b/unsendable");
            assertProblem(failed, 500, "internal", "see the node's log");
            assertThat(failed.headers()).doesNotContainKeys("etag", "coterie-context", "evil");
            assertThat(client.request("GET", "/v1/kv/b/fine").text()).isEqualTo("fine");
        }
    }

    @Test
    void errorInShardCallbackBecomes500() {
        api.versionFailure = new StackOverflowError("injected failure");
        try (RawClient client = api.client()) {
            assertProblem(client.request("GET", "/v1/node"), 500, "internal");
            api.versionFailure = null;
            assertThat(client.request("GET", "/v1/node").status()).isEqualTo(200);
        }
    }

    /** Includes charsets that can only decode, or that detect the encoding. */
    @Test
    void objectDocumentPreservesTextInEveryCharset() throws IOException {
        byte[] value = "hello".getBytes(StandardCharsets.US_ASCII);
        try (RawClient client = api.client()) {
            for (Charset charset : Charset.availableCharsets().values()) {
                String target = "/v1/kv/b/" + charset.name();
                String type = "Content-Type: text/plain; charset=" + charset.name();
                client.request("PUT", target, value, type);
                RawClient.Response response =
                        client.request("GET", target, "Accept: " + ObjectDocument.CONTENT_TYPE);
                assertThat(response.status()).as(type).isEqualTo(200);
                JsonNode sibling = response.json().get("siblings").get(0);
                assertThat(
                                sibling.has("text")
                                        ? sibling.get("text").stringValue(null).getBytes(charset)
                                        : sibling.get("base64").binaryValue())
                        .as(type)
                        .isEqualTo(value);
            }
        }
    }
}
