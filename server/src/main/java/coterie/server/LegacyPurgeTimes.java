package coterie.server;

import coterie.storage.lmdb.DurableFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The file {@code coterie.collected}, which only releases before 0.9.0 write. They assumed a purge
 * whenever it was missing, so it proves none.
 *
 * @param lastPurgeMillis an upper bound on the wall time of their last purge, or 0
 * @param storedUpToMillis an upper bound on when they stored the purged tombstones, or 0
 */
record LegacyPurgeTimes(long lastPurgeMillis, long storedUpToMillis) {

    private static final LegacyPurgeTimes NONE = new LegacyPurgeTimes(0, 0);

    static LegacyPurgeTimes read(DurableFile file) {
        try {
            if (file.read() instanceof DurableFile.Intact content
                    && content.bytes().length >= 2 * Long.BYTES) {
                ByteBuffer bytes = ByteBuffer.wrap(content.bytes());
                return new LegacyPurgeTimes(bytes.getLong(), bytes.getLong());
            }
            return NONE;
        } catch (IOException _) {
            // It can only cause a warning, which is no reason not to start.
            return NONE;
        }
    }
}
