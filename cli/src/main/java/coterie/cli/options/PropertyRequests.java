package coterie.cli.options;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.ApiClient;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** Sets the properties of buckets. The cluster itself clears the earlier n of an empty bucket. */
public record PropertyRequests(ApiClient api, Map<String, String> headers) {

    public void replace(String bucket, JsonNode properties) {
        var _ = send("PUT", bucket, "", properties);
    }

    /** Changes the named properties, and returns all of them. */
    public JsonNode patch(String bucket, JsonNode changes, boolean forgetsEarlierN) {
        return send("PATCH", bucket, forgetsEarlierN ? "?forget=earlier-n" : "", changes);
    }

    private JsonNode send(String method, String bucket, String query, JsonNode fields) {
        String target = "/v1/buckets/" + KeyParameters.percentEncode(bucket) + query;
        byte[] body = fields.toString().getBytes(UTF_8);
        JsonNode properties = api.request(method, target, headers, body).json();
        if (properties.path("partial").asBoolean()) {
            System.err.println(
                    "coterie: warning: a member has not confirmed the properties of '"
                            + bucket
                            + "', and uses the previous ones until it catches up");
        }
        return properties;
    }
}
