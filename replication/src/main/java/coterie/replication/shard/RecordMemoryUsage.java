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

    private final List<RecordMemoryUsage> allShards;
    private final long maxBytes;
    private volatile long shardBytes;

    private RecordMemoryUsage(List<RecordMemoryUsage> allShards, long maxBytes) {
        this.allShards = allShards;
        this.maxBytes = maxBytes;
    }

    /** One for each of so many shards, which share the bound. */
    public static List<RecordMemoryUsage> ofShards(int shardCount, long maxBytes) {
        List<RecordMemoryUsage> allShards = new ArrayList<>(shardCount);
        while (allShards.size() < shardCount) {
            allShards.add(new RecordMemoryUsage(allShards, maxBytes));
        }
        return List.copyOf(allShards);
    }

    /** Counts more of them, or fewer; in its own shard alone. */
    void add(long deltaBytes) {
        long before = shardBytes;
        shardBytes = before + deltaBytes;
    }

    /** The bound, divided among the shards. */
    long maxBytesPerShard() {
        return maxBytes / allShards.size();
    }

    private long totalBytes() {
        long sum = 0;
        for (int i = 0; i < allShards.size(); i++) {
            sum += allShards.get(i).shardBytes;
        }
        return sum;
    }

    /** Whether requests are to be shed until some have ended. */
    public boolean isLimitReached() {
        return totalBytes() >= maxBytes;
    }

    /** Those who have their answer get half, so that a slow replica sheds no request. */
    boolean allowsAwaitingLateReplies() {
        return totalBytes() <= maxBytes / 2;
    }
}
