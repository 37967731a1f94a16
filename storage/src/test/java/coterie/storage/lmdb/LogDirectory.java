package coterie.storage.lmdb;

import coterie.storage.log.SegmentStore;
import java.nio.file.Path;

/** The segments of a log in files, for tests of the log itself. */
public final class LogDirectory {

    public static final long SEGMENT_BYTES = SegmentFile.DEFAULT_SEGMENT_BYTES;

    private LogDirectory() {}

    public static SegmentStore of(Path directory) {
        return SegmentFile.inDirectory(directory);
    }
}
