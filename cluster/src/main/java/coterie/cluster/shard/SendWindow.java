package coterie.cluster.shard;

import coterie.cluster.bucket.Quorum;
import coterie.ring.NodeId;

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

    /** The most by which a window grows for another region, where a round trip takes far longer. */
    private static final int MAX_DISTANT_FACTOR = 8;

    /**
     * A region's members share this many windows for each distant peer. Many senders hide the
     * distance anyway, and together they must not overflow the peer's update queue.
     */
    private static final int DISTANT_WINDOWS_PER_REGION = 32;

    private final int maxRecords;
    private int recordsInFlight;
    private long bytesInFlight;

    public SendWindow(int maxRecords) {
        this.maxRecords = maxRecords;
    }

    /** Creates a window for records to or from one peer, which may be in another region. */
    public static SendWindow toPeer(ShardContext shard, NodeId peer, int maxRecords) {
        if (!shard.placement().isInOtherRegion(peer)) {
            return new SendWindow(maxRecords);
        }
        int senders = shard.placement().listSize(Quorum.Kind.LOCAL);
        return new SendWindow(
                maxRecords
                        * Math.clamp(DISTANT_WINDOWS_PER_REGION / senders, 1, MAX_DISTANT_FACTOR));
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
