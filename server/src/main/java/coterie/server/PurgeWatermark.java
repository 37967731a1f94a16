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
 * Persists the time of this node's last tombstone purge, so that a backup from before a purged
 * delete is not restored. If the data directory has no such record, a purge is assumed to have just
 * happened. Thread-safe.
 */
final class PurgeWatermark {

    private static final long BETWEEN_SAVES_NANOS = 1_000_000_000L;

    private final FileStateStore saved;
    private final ShardLoop loop;
    private final long minAgeMillis;
    private long atMillis;
    private long upToMillis;
    private boolean isSaving;

    PurgeWatermark(DurableFile file, Duration minAge, ShardLoop loop) {
        this.saved =
                new FileStateStore(file, "the time of the last tombstone purge", loop.mailbox());
        this.loop = loop;
        this.minAgeMillis = minAge.toMillis();
        if (read(file) instanceof DurableFile.Sound sound
                && sound.bytes().length >= 2 * Long.BYTES) {
            ByteBuffer bytes = ByteBuffer.wrap(sound.bytes());
            atMillis = bytes.getLong();
            upToMillis = bytes.getLong();
        } else {
            collected();
        }
    }

    private static DurableFile.Content read(DurableFile file) {
        try {
            return file.read();
        } catch (IOException _) {
            return new DurableFile.Damaged();
        }
    }

    synchronized void collected() {
        atMillis = Math.max(atMillis, System.currentTimeMillis());
        upToMillis = Math.max(upToMillis, atMillis - minAgeMillis);
        if (!isSaving) {
            saveIfAfter(0);
        }
    }

    private synchronized void saveIfAfter(long savedMillis) {
        long present = atMillis;
        isSaving = present > savedMillis;
        if (isSaving) {
            saved.save(
                    ByteBuffer.allocate(2 * Long.BYTES)
                            .putLong(present)
                            .putLong(upToMillis)
                            .array(),
                    () ->
                            loop.environment()
                                    .after(BETWEEN_SAVES_NANOS, () -> saveIfAfter(present)));
        }
    }

    synchronized BackupSource.Horizon horizon(ClusterMetadata agreed, String ring) {
        return new BackupSource.Horizon(
                Objects.toString(agreed.id(), ""),
                ring,
                !agreed.credentials().isEmpty(),
                atMillis,
                upToMillis);
    }

    void abandon() {
        saved.abandon();
    }
}
