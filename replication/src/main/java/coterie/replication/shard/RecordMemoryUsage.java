package coterie.replication.shard;

import java.util.ArrayList;
import java.util.List;

/**
 * Counts the bytes of records that a node's operations hold in memory. A tiny request may hold
 * megabytes while it waits for a replica, so limiting the number of requests does not protect the
 * heap. Each shard counts its own bytes, and any thread may read the sum.
 */
public final class RecordMemoryUsage {

    /** Smaller ones are bounded by the number of requests, and change no count that others read. */
    static final long MIN_COUNTED_BYTES = 8 << 10;

    private final List<RecordMemoryUsage> all;
    private final long maxBytes;
    private volatile long ownBytes;

    private RecordMemoryUsage(List<RecordMemoryUsage> all, long maxBytes) {
        this.all = all;
        this.maxBytes = maxBytes;
    }

    /** One for each of so many shards, which share the bound. */
    public static List<RecordMemoryUsage> ofShards(int shards, long maxBytes) {
        List<RecordMemoryUsage> all = new ArrayList<>(shards);
        while (all.size() < shards) {
            all.add(new RecordMemoryUsage(all, maxBytes));
        }
        return List.copyOf(all);
    }

    /** Counts more of them, or fewer; in its own shard alone. */
    void add(long moreBytes) {
        long before = ownBytes;
        ownBytes = before + moreBytes;
    }

    /** The bound, divided among the shards. */
    long bytesPerShard() {
        return maxBytes / all.size();
    }

    private long bytes() {
        long sum = 0;
        for (int i = 0; i < all.size(); i++) {
            sum += all.get(i).ownBytes;
        }
        return sum;
    }

    /** Whether requests are to be shed until some have ended. */
    public boolean areTooMany() {
        return bytes() >= maxBytes;
    }

    /** Those who have their answer get half, so that a slow replica sheds no request. */
    boolean leaveRoomToLinger() {
        return bytes() <= maxBytes / 2;
    }
}
