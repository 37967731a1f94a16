package coterie.storage.core;

import java.io.IOException;

/**
 * The free space on a shard's disk. A reserve occupies part of the disk, and is released when
 * deletes need space.
 */
public interface DiskSpace {

    /** What may still be written, beside the reserve. */
    long usableBytes() throws IOException;

    /** Whether a fault will pass once there is room. */
    boolean isDiskFullError(IOException error);

    /** How large the reserve is. */
    long reserveBytes();

    /** Whether the reserve takes up its space. */
    boolean hasReserve();

    /** Gives the reserve's space back to the disk. */
    void releaseReserve() throws IOException;

    /** Takes the space again. */
    void rebuildReserve() throws IOException;
}
