package coterie.storage.lmdb;

import coterie.storage.core.runtime.DiskSpace;
import coterie.storage.lmdb.file.StorageErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reports the space of a disk that holds only one shard's data file and reserve. Unlike the disk of
 * {@link FullDiskTest}, it needs no privileges, and never fails a write.
 */
final class SmallDisk implements DiskSpace {

    private final Path dataFile;
    private final long capacityBytes;
    private final long reserveBytes;
    private boolean hasReserve = true;

    SmallDisk(Path shardDirectory, long capacityBytes, long reserveBytes) {
        this.dataFile = shardDirectory.resolve(LmdbTables.FILE_NAME);
        this.capacityBytes = capacityBytes;
        this.reserveBytes = reserveBytes;
    }

    @Override
    public long usableBytes() throws IOException {
        return Math.max(0, capacityBytes - Files.size(dataFile) - (hasReserve ? reserveBytes : 0));
    }

    @Override
    public boolean isDiskFullError(IOException error) {
        return StorageErrors.isNoSpace(error);
    }

    @Override
    public long reserveBytes() {
        return reserveBytes;
    }

    @Override
    public boolean hasReserve() {
        return hasReserve;
    }

    @Override
    public void releaseReserve() {
        hasReserve = reserveBytes == 0;
    }

    @Override
    public void rebuildReserve() {
        hasReserve = true;
    }
}
