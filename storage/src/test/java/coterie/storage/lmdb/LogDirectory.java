package coterie.storage.lmdb;

import coterie.storage.lmdb.file.SegmentFile;
import coterie.storage.log.SegmentStore;
import java.nio.file.Path;

/** Gives the commit log's tests access to file-backed segments. */
public final class LogDirectory {

    public static final long SEGMENT_BYTES = SegmentFile.DEFAULT_SEGMENT_BYTES;

    private LogDirectory() {}

    public static SegmentStore of(Path directory) {
        return SegmentFile.inDirectory(directory);
    }
}
