package coterie.replication.shard;

import java.util.concurrent.atomic.AtomicLong;

/**
 * How many bytes of records the operations of all of a node's shards hold. A request of a few bytes
 * may wait for a replica with megabytes in hand, so a bound on their number does not spare the
 * heap. Safe from any thread.
 */
public final class HeldRecords {

    /** Smaller ones are bounded by the number of requests, and spare the shards this shared sum. */
    static final long LEAST_COUNTED_BYTES = 8 << 10;

    private final long mostBytes;
    private final AtomicLong bytes = new AtomicLong();

    public HeldRecords(long mostBytes) {
        this.mostBytes = mostBytes;
    }

    /** Counts more of them, or fewer. */
    void add(long moreBytes) {
        bytes.addAndGet(moreBytes);
    }

    /** Whether requests are to be shed until some have ended. */
    public boolean areTooMany() {
        return bytes.get() >= mostBytes;
    }

    /** Those who have their answer get half, so that a slow replica sheds no request. */
    boolean leaveRoomToLinger() {
        return bytes.get() <= mostBytes / 2;
    }
}
