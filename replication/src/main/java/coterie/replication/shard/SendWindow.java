package coterie.replication.shard;

/**
 * Limits the records that a background task has in flight, by count and by bytes. They share a
 * peer's send backlog with client requests, and messages that overflow it are dropped.
 */
public final class SendWindow {

    /**
     * An eighth of the smallest send backlog limit. The last record may exceed it, so that a record
     * of any size can be sent.
     */
    public static final long MAX_BYTES = 4 << 20;

    private final int maxRecords;
    private int recordsInFlight;
    private long bytesInFlight;

    public SendWindow(int maxRecords) {
        this.maxRecords = maxRecords;
    }

    public boolean isFull() {
        return recordsInFlight >= maxRecords || bytesInFlight >= MAX_BYTES;
    }

    public boolean isEmpty() {
        return recordsInFlight == 0;
    }

    /** Counts a record until {@link #release} is called with the same size. */
    public void acquire(long recordBytes) {
        recordsInFlight++;
        bytesInFlight += recordBytes;
    }

    public void release(long recordBytes) {
        recordsInFlight--;
        bytesInFlight -= recordBytes;
    }
}
