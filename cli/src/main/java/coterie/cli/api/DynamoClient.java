package coterie.cli.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Calls the DynamoDB API with a command's access token, in place of a signature. Thread-safe. */
public record DynamoClient(ApiClient api) {

    /**
     * Calls an operation and returns its response.
     *
     * @throws ProblemException if the response is an error
     */
    public JsonNode call(String operation, Object json) {
        Map<String, String> headers =
                Map.of(
                        "X-Amz-Target",
                        "DynamoDB_20120810." + operation,
                        "Content-Type",
                        "application/x-amz-json-1.0");
        ApiClient.ApiResponse response =
                api.request("POST", "/", headers, json.toString().getBytes(UTF_8));
        return response.json();
    }

    public static ObjectNode object() {
        return JsonNodeFactory.instance.objectNode();
    }

    /** Used to explain why a bucket looks empty. Also false if the node cannot list tables. */
    public boolean isKnownTable(String name) {
        try {
            return api.hasStrongKeys() && tableNames().contains(name);
        } catch (RequestException _) {
            return false;
        }
    }

    public List<String> tableNames() {
        List<String> names = new ArrayList<>();
        ObjectNode request = object();
        while (true) {
            JsonNode page = call("ListTables", request);
            page.path("TableNames").forEach(name -> names.add(name.asString()));
            if (!page.hasNonNull("LastEvaluatedTableName")) {
                return names;
            }
            request.set("ExclusiveStartTableName", page.get("LastEvaluatedTableName"));
        }
    }
}
