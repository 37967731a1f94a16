package coterie.storage.lmdb;

import coterie.storage.log.Segments;
import java.nio.file.Path;

/** The segments of a log in files, for tests of the log itself. */
public final class LogFolder {

    public static final long SEGMENT_BYTES = SegmentFile.USUAL_BYTES;

    private LogFolder() {}

    public static Segments of(Path directory) {
        return SegmentFile.in(directory);
    }
}
