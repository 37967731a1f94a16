package coterie.storage.core.tables;

import coterie.storage.scan.ShardTable;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The checksums of recently used records and registers, which spare most reads a second B+ tree
 * search. Each key has two possible slots. One holds half of its hash and its row's checksum.
 * Thread-safe.
 */
final class ChecksumCache {

    /** 8 MiB. */
    private static final int MAX_SLOTS = 1 << 20;

    private static final int SHARD_BYTES_PER_SLOT = 64;

    private final AtomicLongArray slots;

    ChecksumCache(long shardBytes) {
        slots = new AtomicLongArray(slotsFor(shardBytes));
    }

    private static int slotsFor(long shardBytes) {
        return Integer.highestOneBit(Math.clamp(shardBytes / SHARD_BYTES_PER_SLOT, 2, MAX_SLOTS));
    }

    /** Returns this cache, or a larger and empty one if the shard has outgrown it. */
    ChecksumCache grownFor(long shardBytes) {
        return slotsFor(shardBytes) > slots.length() ? new ChecksumCache(shardBytes) : this;
    }

    /**
     * Whether the cache holds checksums of this table. Records and registers are read most, and
     * their tables are never cleared, which would leave stale entries here.
     */
    static boolean covers(ShardTable table) {
        return table == ShardTable.RECORDS || table == ShardTable.REGISTERS;
    }

    static long hash(ShardTable table, byte[] key) {
        return KeyedHash.of(key, table.number(), ChecksumBlock.HASH_FACTOR);
    }

    boolean contains(long hash, int checksum) {
        return slots.get(indexOf(hash)) == entry(hash, checksum);
    }

    boolean containsKey(long hash) {
        return belongsTo(slots.get(indexOf(hash)), hash);
    }

    void onWritten(long hash, int checksum) {
        slots.setRelease(indexOf(hash), entry(hash, checksum));
    }

    /**
     * Caches the checksum that a reader has found in the tables. If the key already has an entry,
     * that entry stays, because a commit may have stored it after the reader's snapshot.
     */
    void onVerified(long hash, int checksum) {
        int index = indexOf(hash);
        long current = slots.get(index);
        if (!belongsTo(current, hash)) {
            slots.compareAndSet(index, current, entry(hash, checksum));
        }
    }

    /**
     * Chooses between a key's two slots: the one that holds its entry, or else an empty one, or
     * else the first.
     */
    private int indexOf(long hash) {
        int index = (int) hash & (slots.length() - 1);
        long first = slots.get(index);
        if (first == 0 || belongsTo(first, hash)) {
            return index;
        }
        long second = slots.get(index ^ 1);
        return second == 0 || belongsTo(second, hash) ? index ^ 1 : index;
    }

    private static boolean belongsTo(long entry, long hash) {
        return entry(entry, 0) == entry(hash, 0);
    }

    private static long entry(long hash, int checksum) {
        return hash >>> Integer.SIZE << Integer.SIZE | Integer.toUnsignedLong(checksum);
    }
}
