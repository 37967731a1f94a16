package coterie.features.strong.transaction;

import coterie.cluster.register.Intent;
import coterie.cluster.register.Version;
import coterie.ring.Key;
import coterie.storage.version.Content;
import org.jspecify.annotations.Nullable;

/** Decodes transaction records for readers outside a running node. */
public final class TransactionRecordDecoder {

    private TransactionRecordDecoder() {}

    public static boolean isRecord(Key key) {
        return key.bucket().equals(TransactionRecord.BUCKET);
    }

    /** The key of the record that decides the intent. */
    public static Key recordOf(Intent intent) {
        return TransactionRecord.keyOf(intent.id());
    }

    /** The attempt whose remaining intents count as committed, or null if there is none. */
    public static @Nullable Version committedAttempt(Content content) {
        TransactionRecord record = TransactionRecord.decode(content);
        return record.isCommitted() && !record.keys().isEmpty() ? record.attempt() : null;
    }
}
