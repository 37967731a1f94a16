package coterie.server.migration;

import coterie.replication.rollback.RunHistory;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The file {@code coterie.collected}, which only releases before 0.9.0 write. They assumed a purge
 * at a directory's first start, so the file alone proves none.
 *
 * @param lastPurgeMillis an upper bound on the wall time of their last purge, or 0
 * @param storedUpToMillis an upper bound on when they stored the purged tombstones, or 0
 */
public record LegacyPurgeTimes(long lastPurgeMillis, long storedUpToMillis) {

    private static final LegacyPurgeTimes NONE = new LegacyPurgeTimes(0, 0);

    /** Whether it was written after the directory's first known start, and so by a real purge. */
    public boolean isRealPurge(RunHistory history) {
        long firstStartMillis =
                history.localRuns().isEmpty() ? 0 : history.localRuns().getFirst().runOrder();
        return firstStartMillis > 0 && lastPurgeMillis > firstStartMillis;
    }

    public static LegacyPurgeTimes read(DurableFile file) {
        try {
            if (file.read() instanceof DurableFile.Intact content
                    && content.bytes().length >= 2 * Long.BYTES) {
                ByteBuffer bytes = ByteBuffer.wrap(content.bytes());
                return new LegacyPurgeTimes(bytes.getLong(), bytes.getLong());
            }
            return NONE;
        } catch (IOException _) {
            // The other members know of the same purges.
            return NONE;
        }
    }
}
