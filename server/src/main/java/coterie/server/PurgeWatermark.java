package coterie.server;

import coterie.http.admin.BackupSource;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.transport.ShardLoop;
import coterie.storage.lmdb.DurableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;

/**
 * Persists the time of this node's last tombstone purge, so that no backup or old directory from
 * before a purged delete returns. If the data directory has no such record, a purge is assumed to
 * have just happened. Thread-safe.
 */
final class PurgeWatermark {

    private static final long SAVE_INTERVAL_NANOS = 1_000_000_000L;

    private final FileStateStore store;
    private final ShardLoop loop;
    private final long minAgeMillis;
    private final long storedPurgeMillis;
    private long lastPurgeMillis;
    private long purgedUpToMillis;
    private boolean isSaving;

    PurgeWatermark(DurableFile file, Duration minAge, ShardLoop loop) {
        this.store =
                new FileStateStore(file, "the time of the last tombstone purge", loop.mailbox());
        this.loop = loop;
        this.minAgeMillis = minAge.toMillis();
        if (read(file) instanceof DurableFile.Intact content
                && content.bytes().length >= 2 * Long.BYTES) {
            ByteBuffer bytes = ByteBuffer.wrap(content.bytes());
            lastPurgeMillis = bytes.getLong();
            purgedUpToMillis = bytes.getLong();
            storedPurgeMillis = lastPurgeMillis;
        } else {
            storedPurgeMillis = 0;
            recordPurge();
        }
    }

    private static DurableFile.Content read(DurableFile file) {
        try {
            return file.read();
        } catch (IOException _) {
            return new DurableFile.Corrupt();
        }
    }

    /** The time of the last purge before this start, or 0 if the directory had none on record. */
    long storedPurgeMillis() {
        return storedPurgeMillis;
    }

    /** The latest time at which a purged tombstone may have been stored. */
    synchronized long purgedUpToMillis() {
        return purgedUpToMillis;
    }

    synchronized void recordPurge() {
        lastPurgeMillis = Math.max(lastPurgeMillis, System.currentTimeMillis());
        purgedUpToMillis = Math.max(purgedUpToMillis, lastPurgeMillis - minAgeMillis);
        if (!isSaving) {
            saveIfNewerThan(0);
        }
    }

    private synchronized void saveIfNewerThan(long savedMillis) {
        long latestMillis = lastPurgeMillis;
        isSaving = latestMillis > savedMillis;
        if (isSaving) {
            store.save(
                    ByteBuffer.allocate(2 * Long.BYTES)
                            .putLong(latestMillis)
                            .putLong(purgedUpToMillis)
                            .array(),
                    () ->
                            loop.environment()
                                    .schedule(
                                            SAVE_INTERVAL_NANOS,
                                            () -> saveIfNewerThan(latestMillis)));
        }
    }

    synchronized BackupSource.RestoreConstraints horizon(ClusterMetadata metadata, String ring) {
        return new BackupSource.RestoreConstraints(
                Objects.toString(metadata.id(), ""),
                ring,
                !metadata.credentials().isEmpty(),
                lastPurgeMillis,
                purgedUpToMillis);
    }

    void abandon() {
        store.abandon();
    }
}
