package coterie.replication.shard;

/**
 * Limits the records that a background task has in flight, by count and by bytes. They share a
 * peer's send backlog with client requests, and messages that overflow it are dropped.
 */
public final class SendWindow {

    /** An eighth of the least backlog. The last record may go beyond it, so that any size moves. */
    public static final long BYTES = 4 << 20;

    private final int maxRecords;
    private int records;
    private long bytes;

    public SendWindow(int maxRecords) {
        this.maxRecords = maxRecords;
    }

    public boolean isFull() {
        return records >= maxRecords || bytes >= BYTES;
    }

    public boolean isEmpty() {
        return records == 0;
    }

    /** Counts a record until it is removed with the same bytes. */
    public void add(long recordBytes) {
        records++;
        bytes += recordBytes;
    }

    public void remove(long recordBytes) {
        records--;
        bytes -= recordBytes;
    }
}
