package coterie.cli.endtoend.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.PartitionableCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.core.util.MinimalPrettyPrinter;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.json.JsonMapper;

/** Compares a running cluster with the {@code expected.json} that comes with a release's data. */
final class ExpectedContents {

    /** The file has digests of JSON in this form: ASCII only, and a space after each separator. */
    private static final ObjectWriter CANONICAL_JSON_WRITER =
            JsonMapper.builderWithJackson2Defaults()
                    .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
                    .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE)
                    .build()
                    .writer()
                    .with(new SpacedPrinter());

    private static final Map<String, String> ALL_SIBLINGS =
            Map.of("Accept", ApiClient.OBJECT_DOCUMENT_TYPE, "Coterie-R", "all");

    private final JsonNode expected;
    private final List<ApiClient> nodes;
    private int requests;

    ExpectedContents(Path directory, List<String> urls) throws IOException {
        this.expected = ResponseJson.parse(Files.readAllBytes(directory.resolve("expected.json")));
        this.nodes = urls.stream().map(ApiClient::new).toList();
    }

    void assertAllValues() throws Exception {
        assertValuesExcept(List.of());
    }

    /** The values that had been written when the backups and the export were taken. */
    void assertValuesAtBackup() throws Exception {
        assertValuesExcept(texts(expected.required("after the backups")));
    }

    private void assertValuesExcept(List<String> absent) throws Exception {
        assertThat(expected.required("values").size()).isGreaterThan(absent.size());
        for (Map.Entry<String, JsonNode> key : expected.required("values").properties()) {
            assertThat(digests(key.getKey()))
                    .as(key.getKey())
                    .containsExactlyInAnyOrderElementsOf(
                            absent.contains(key.getKey()) ? List.of() : texts(key.getValue()));
        }
        JsonNode bucket = ResponseJson.parse(send("GET", "/v1/buckets/lww", Map.of(), null).body());
        assertThat(bucket.path("n").asInt()).isEqualTo(2);
        assertThat(bucket.path("conflict").asString()).isEqualTo("last-write-wins");
    }

    /**
     * Checks state that clients of the release may still hold: ETags, access and fencing tokens,
     * and a context.
     */
    void assertVersionsTokensAndLocks() throws Exception {
        for (Map.Entry<String, JsonNode> key : expected.required("versions").properties()) {
            assertThat(send("GET", key.getKey(), Map.of(), null).etag())
                    .as(key.getKey())
                    .isEqualTo(key.getValue().asString());
        }

        Map<String, String> reader =
                Map.of("Authorization", "Bearer " + expected.required("token").asString());
        assertThat(send("GET", "/v1/kv/notes/one", reader, null).status()).isEqualTo(200);
        assertThat(send("PUT", "/v1/kv/notes/one", reader, "x").status()).isEqualTo(403);

        Map<String, String> stale = Map.of("Coterie-Fence", "audit=1");
        assertThat(send("PUT", "/v1/strong/bank/guarded", stale, "0").status()).isEqualTo(412);
        ApiClient.ApiResponse lock =
                send("POST", "/v1/locks/audit", Map.of(), "{\"owner\":\"c\",\"wait\":\"5s\"}");
        assertThat(ResponseJson.parse(lock.requireSuccess().body()).path("token").asLong())
                .isGreaterThan(2);

        Map<String, String> context =
                Map.of("Coterie-Context", expected.required("context").asString());
        assertThat(send("PUT", "/v1/kv/notes/two", context, "merged").status()).isEqualTo(204);
        assertThat(digests("/v1/kv/notes/two")).hasSize(1);
    }

    /** The digests of a key's live values. */
    private List<String> digests(String path) throws IOException, NoSuchAlgorithmException {
        boolean isStrong = path.startsWith("/v1/strong/");
        ApiClient.ApiResponse response =
                send("GET", path, isStrong ? Map.of() : ALL_SIBLINGS, null)
                        .requireSuccessOrNotFound();
        if (response.status() == 404) {
            return List.of();
        }
        if (isStrong) {
            return List.of(digest(response.body()));
        }
        List<String> digests = new ArrayList<>();
        for (JsonNode sibling : ResponseJson.parse(response.body()).required("siblings")) {
            if (!sibling.path("deleted").asBoolean()) {
                List<JsonNode> fields =
                        Stream.of("contentType", "json", "text", "base64")
                                .map(sibling::get)
                                .toList();
                digests.add(digest(CANONICAL_JSON_WRITER.writeValueAsBytes(fields)));
            }
        }
        return List.copyOf(digests);
    }

    /** Sends to the nodes in rotation, and retries while the cluster is still starting. */
    private ApiClient.ApiResponse send(
            String method, String path, Map<String, String> headers, @Nullable String body) {
        ApiClient node = nodes.get(requests++ % nodes.size());
        byte[] bytes = body == null ? null : body.getBytes(UTF_8);
        List<ApiClient.ApiResponse> responses = new ArrayList<>();
        PartitionableCluster.await(
                method + " " + path + " is served",
                () -> {
                    responses.add(node.request(method, path, headers, bytes));
                    return !List.of(429, 503).contains(responses.getLast().status());
                });
        return responses.getLast();
    }

    private static String digest(byte[] bytes) throws NoSuchAlgorithmException {
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(bytes));
    }

    private static List<String> texts(JsonNode array) {
        return array.valueStream().map(JsonNode::asString).toList();
    }

    private static final class SpacedPrinter extends MinimalPrettyPrinter {
        private static final long serialVersionUID = 1;

        @Override
        public void writeObjectNameValueSeparator(JsonGenerator out) {
            out.writeRaw(": ");
        }

        @Override
        public void writeObjectEntrySeparator(JsonGenerator out) {
            out.writeRaw(", ");
        }

        @Override
        public void writeArrayValueSeparator(JsonGenerator out) {
            out.writeRaw(", ");
        }
    }
}
