package coterie.server;

import coterie.config.FileProblem;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Remembers across restarts when the last backup of this node completed. Thread-safe. */
final class LastBackup {

    private static final Logger LOG = LoggerFactory.getLogger(LastBackup.class);

    private final DurableFile file;
    private volatile long epochSeconds;

    LastBackup(DurableFile file) {
        this.file = file;
        try {
            if (file.read() instanceof DurableFile.Intact(byte[] bytes)
                    && bytes.length >= Long.BYTES) {
                epochSeconds = ByteBuffer.wrap(bytes).getLong();
            }
        } catch (IOException e) {
            LOG.warn("cannot read {}: {}", file.path(), FileProblem.reason(e));
        }
    }

    /** Returns 0 if no backup is known. */
    long epochSeconds() {
        return epochSeconds;
    }

    /** Never fails, because a node with a full disk must still be backed up. */
    synchronized void recordNow() {
        epochSeconds = Instant.now().getEpochSecond();
        try {
            file.write(ByteBuffer.allocate(Long.BYTES).putLong(epochSeconds).array());
        } catch (IOException e) {
            LOG.warn("cannot write {}: {}", file.path(), FileProblem.reason(e));
        }
    }
}
