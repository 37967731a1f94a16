package coterie.replication.shard;

/**
 * Bounds the records that some background work has under way, by number and by bytes. They share
 * the backlog for a peer with clients' requests, and what overflows that is dropped.
 */
public final class Window {

    /** An eighth of the least backlog. The last record may go beyond it, so that any size moves. */
    public static final long BYTES = 4 << 20;

    private final int mostRecords;
    private int records;
    private long bytes;

    public Window(int mostRecords) {
        this.mostRecords = mostRecords;
    }

    public boolean isFull() {
        return records >= mostRecords || bytes >= BYTES;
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
