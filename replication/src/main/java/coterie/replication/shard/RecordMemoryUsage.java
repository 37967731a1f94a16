package coterie.replication.shard;

import coterie.ring.Key;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Counts the bytes of records that a node's operations hold in memory. A tiny request may hold
 * megabytes while it waits for a replica, so limiting the number of requests does not protect the
 * heap. Each shard counts its own bytes, and any thread may read the sum.
 */
public final class RecordMemoryUsage {

    /**
     * Smaller records are not counted. The request limit already bounds their total, and skipping
     * them avoids writes to a counter that other threads read.
     */
    static final long MIN_COUNTED_BYTES = 8 << 10;

    private final List<RecordMemoryUsage> allShards;
    private final long maxBytes;
    private final Map<Key, SharedMap> sharedMaps = new HashMap<>();
    private volatile long shardBytes;

    private static final class SharedMap {
        int holders;
        long bytes;
    }

    private RecordMemoryUsage(List<RecordMemoryUsage> allShards, long maxBytes) {
        this.allShards = allShards;
        this.maxBytes = maxBytes;
    }

    /** Creates one counter per shard, with a shared limit. */
    public static List<RecordMemoryUsage> ofShards(int shardCount, long maxBytes) {
        List<RecordMemoryUsage> allShards = new ArrayList<>(shardCount);
        while (allShards.size() < shardCount) {
            allShards.add(new RecordMemoryUsage(allShards, maxBytes));
        }
        return List.copyOf(allShards);
    }

    /** Must be called only on the owning shard. The delta may be negative. */
    public void add(long deltaBytes) {
        long before = shardBytes;
        shardBytes = before + deltaBytes;
    }

    /** Counts the largest version of a map once, until all holders have released it. */
    void acquireShared(Key key, long bytes) {
        SharedMap map = sharedMaps.computeIfAbsent(key, _ -> new SharedMap());
        map.holders++;
        if (bytes > map.bytes) {
            add(bytes - map.bytes);
            map.bytes = bytes;
        }
    }

    void releaseShared(Key key) {
        SharedMap map = Objects.requireNonNull(sharedMaps.get(key));
        if (--map.holders == 0) {
            sharedMaps.remove(key);
            add(-map.bytes);
        }
    }

    /** The limit, divided among the shards. */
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

    /** Whether new requests must be shed. */
    public boolean isLimitReached() {
        return totalBytes() >= maxBytes;
    }

    /**
     * Whether an operation may wait for late replies after its response. That is allowed only up to
     * half the limit, so that a slow replica does not cause requests to be shed.
     */
    boolean allowsAwaitingLateReplies() {
        return totalBytes() <= maxBytes / 2;
    }
}
