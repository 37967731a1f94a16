package coterie.cli.transfer;

import coterie.cli.records.ExportLine;
import coterie.cli.transfer.ExportIndex.BucketPart;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.Item;
import coterie.http.ExportDocuments;
import coterie.http.keys.body.ObjectDocument;
import coterie.ring.Key;
import coterie.server.backup.BackupReader;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import java.io.IOException;

/** Receives the keys and items of node backups as the lines of an export or a cluster backup. */
public interface BackupLines extends BackupReader.ItemVisitor {

    void onLine(BucketPart part, byte[] line) throws IOException;

    @Override
    default void onOrdinaryKey(Key key, Siblings siblings) throws IOException {
        byte[] document = ExportDocuments.objectDocument(key, siblings);
        onLine(new BucketPart(key.bucket(), false), ExportLine.fromDocument(document));
    }

    @Override
    default void onStrongKey(Key key, String version, Content content) throws IOException {
        byte[] document = ObjectDocument.toJson(key, version, content);
        onLine(new BucketPart(key.bucket(), true), ExportLine.fromDocument(document));
    }

    @Override
    default void onItem(Table table, Item item) throws IOException {
        byte[] line = DynamoJson.bytes(DynamoJson.object().putPOJO("Item", item));
        onLine(BucketPart.ofTable(table.name()), line);
    }
}
