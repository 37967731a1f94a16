package coterie.http;

import coterie.http.admin.BucketRoutes;
import coterie.http.keys.ContextTokens;
import coterie.http.keys.MapDocument;
import coterie.http.keys.ObjectDocument;
import coterie.replication.api.BucketProperties;
import coterie.ring.Key;
import coterie.storage.version.Siblings;
import java.util.Map;

/** Builds the API's JSON documents for an export that reads backups instead of a cluster. */
public final class ExportDocuments {

    private ExportDocuments() {}

    public static byte[] objectDocument(Key key, Siblings siblings) {
        return ObjectDocument.toJson(
                key,
                ContextTokens.encode(key, siblings.context(), null),
                MapDocument.clientView(siblings));
    }

    public static Map<String, Object> properties(BucketProperties properties) {
        return BucketRoutes.document(properties);
    }
}
