package coterie.storage.testkit;

import coterie.storage.core.runtime.DiskSpace;
import java.io.IOException;
import java.util.function.LongSupplier;

/**
 * The free space of a simulated disk, which is what the tables leave of its capacity. A full disk
 * has only the reserve, or nothing.
 */
public final class SimulatedSpace implements DiskSpace {

    private final LongSupplier fileBytes;
    private long capacityBytes = 1L << 40;

    private long reserveBytes;
    private boolean full;
    private boolean reserved;
    private boolean reserveIsLost;

    /** Thrown when the disk is full. */
    public static final class FullException extends IOException {
        private static final long serialVersionUID = 1L;

        public FullException() {
            super("the simulated disk is full");
        }
    }

    SimulatedSpace(LongSupplier fileBytes) {
        this.fileBytes = fileBytes;
    }

    /** Sets the reserve's size, and returns this object. */
    SimulatedSpace withReserve(long bytes) {
        reserveBytes = bytes;
        return this;
    }

    void setCapacity(long bytes) {
        capacityBytes = bytes;
    }

    void fill(boolean includingReserve) {
        full = true;
        reserveIsLost = includingReserve;
    }

    void clearFaults() {
        full = false;
        reserveIsLost = false;
    }

    boolean isFull() {
        return full;
    }

    @Override
    public long usableBytes() {
        if (!full) {
            return Math.max(
                    0, capacityBytes - fileBytes.getAsLong() - (reserved ? reserveBytes : 0));
        }
        return reserved || reserveIsLost ? 0 : reserveBytes;
    }

    @Override
    public boolean isDiskFullError(IOException error) {
        return error instanceof FullException;
    }

    @Override
    public long reserveBytes() {
        return reserveBytes;
    }

    @Override
    public boolean hasReserve() {
        return reserved || reserveBytes == 0;
    }

    @Override
    public void releaseReserve() {
        reserved = false;
    }

    @Override
    public void rebuildReserve() throws IOException {
        if (usableBytes() < reserveBytes) {
            throw new FullException();
        }
        reserved = true;
    }
}
