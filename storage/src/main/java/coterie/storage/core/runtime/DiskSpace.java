package coterie.storage.core.runtime;

import java.io.IOException;

/**
 * The free space on a shard's disk. A reserve occupies part of the disk, and is released when
 * deletes need space.
 */
public interface DiskSpace {

    /** Returns the free space, excluding the reserve. */
    long usableBytes() throws IOException;

    /** Whether the error was caused by a lack of space. */
    boolean isDiskFullError(IOException error);

    /** Returns the configured size of the reserve. */
    long reserveBytes();

    /** Whether the reserve is currently allocated. */
    boolean hasReserve();

    /** Frees the reserve's disk space. */
    void releaseReserve() throws IOException;

    /** Allocates the reserve again. */
    void rebuildReserve() throws IOException;
}
