package coterie.http;

import coterie.cluster.bucket.BucketProperties;
import coterie.http.admin.BucketRoutes;
import coterie.http.keys.body.ContextTokens;
import coterie.http.keys.body.ObjectDocument;
import coterie.ring.Key;
import coterie.storage.version.Siblings;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Builds the API's JSON documents for an export that reads backups instead of a cluster. */
public final class ExportDocuments {

    private ExportDocuments() {}

    public static byte[] objectDocument(Key key, Siblings siblings) {
        return ObjectDocument.toJson(
                key, ContextTokens.encode(key, siblings.context(), null), siblings);
    }

    public static Map<String, Object> properties(BucketProperties properties) {
        return BucketRoutes.document(properties);
    }

    /** The properties of each bucket, as the API returns them. */
    public static SortedMap<String, JsonNode> allProperties(Map<String, BucketProperties> buckets) {
        JsonMapper json = JsonMapper.shared();
        SortedMap<String, JsonNode> documents = new TreeMap<>();
        buckets.forEach((bucket, properties) ->
                documents.put(bucket, json.valueToTree(properties(properties))));
        return documents;
    }
}
