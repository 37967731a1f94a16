package coterie.cluster.shard;

import coterie.ring.Key;
import coterie.storage.memory.Quota;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;

/**
 * One shard's access to the node's quota for records. A tiny request may hold megabytes while it
 * waits for a replica, so limiting the number of requests does not protect the heap.
 */
public final class RecordMemoryUsage {

    /**
     * Smaller records are not counted. The request limit already bounds their total, and skipping
     * them avoids writes to a counter that other threads read.
     */
    public static final long MIN_COUNTED_BYTES = Quota.MIN_POOLED_BYTES;

    private static final long MIN_REMEMBERED_BYTES = 256 << 10;
    private static final int MAX_REMEMBERED_KEYS = 256;

    private final Quota quota;
    private final int shardCount;
    private final Map<Key, SharedMap> sharedMaps = new HashMap<>();

    /** The sizes of the large records that were read last, oldest first. */
    private final SequencedMap<Key, Long> recentSizes = new LinkedHashMap<>();

    private static final class SharedMap {
        int holders;
        long bytes;
    }

    public RecordMemoryUsage(Quota quota, int shardCount) {
        this.quota = quota;
        this.shardCount = shardCount;
    }

    public Quota quota() {
        return quota;
    }

    /** Counts bytes that are already in use. The delta may be negative. */
    public void add(long deltaBytes) {
        quota.forceAcquire(deltaBytes);
    }

    /**
     * The size of the key's record if it was large at a recent read, or 0. A read reserves this
     * before it starts. Otherwise many reads of one large record would keep the shard busy for
     * seconds, fetching copies that it then has to drop for lack of memory.
     */
    public long expectedBytes(Key key) {
        return recentSizes.isEmpty() ? 0 : recentSizes.getOrDefault(key, 0L);
    }

    public void onRead(Key key, long heapBytes) {
        if (heapBytes >= MIN_REMEMBERED_BYTES) {
            recentSizes.putLast(key, heapBytes);
            if (recentSizes.size() > MAX_REMEMBERED_KEYS) {
                recentSizes.pollFirstEntry();
            }
        } else if (!recentSizes.isEmpty()) {
            recentSizes.remove(key);
        }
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
        return quota.limit() / shardCount;
    }

    /** Whether new requests must be shed. */
    public boolean isLimitReached() {
        return quota.used() >= quota.limit();
    }

    /**
     * Whether an operation may wait for late replies after its response. That is allowed only up to
     * half the limit, so that a slow replica does not cause requests to be shed.
     */
    boolean allowsAwaitingLateReplies() {
        return quota.used() <= quota.limit() / 2;
    }
}
