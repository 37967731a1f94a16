package coterie.benchmarks.endtoend;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads how many bytes Linux has written to the disk of the temporary directories, for all
 * processes together.
 */
final class DiskWrites {
    private static final int SECTORS_WRITTEN_FIELD = 6;
    private static final int SECTOR_BYTES = 512;

    private DiskWrites() {}

    /**
     * Returns the bytes written since boot, or NaN if unavailable. The per-process counter is not
     * used because it counts dirtied pages, not actual disk writes.
     */
    static double bytesSinceBoot() {
        try {
            String disk = Files.getFileStore(Path.of(System.getProperty("java.io.tmpdir"))).name();
            Path statFile =
                    Path.of("/sys/class/block")
                            .resolve(Path.of(disk).toRealPath().getFileName())
                            .resolve("stat");
            return Double.parseDouble(
                            Files.readString(statFile)
                                    .strip()
                                    .split(" +", -1)[SECTORS_WRITTEN_FIELD])
                    * SECTOR_BYTES;
        } catch (IOException _) {
            return Double.NaN;
        }
    }
}
