package coterie.storage.core.runtime;

import coterie.storage.ShardMap;
import coterie.storage.row.RegisterDigester;
import coterie.storage.update.Purge;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * The storage configuration of a node. Everything except the number of shards may change between
 * starts.
 *
 * @param shards the number of LMDB environments and writers, 1 to {@link ShardMap#MAX_SHARDS}; used
 *     only when the data directory is created
 * @param durability when a write is acknowledged
 * @param syncInterval the time between commits with async durability; a crash may lose the writes
 *     of one interval and of the commit that ends it
 * @param reserveBytes the space per shard that is reserved for deletes when the disk is full
 * @param initialMapBytes the size of each shard's memory map until it must grow; a map uses address
 *     space, but neither memory nor disk
 * @param queue the limits of each writer's queue
 * @param maxHintBytes the maximum size of the hints for one target, divided evenly among the shards
 * @param memtableBytes the bytes of logged records that each shard buffers in memory before
 *     flushing them to the tables; a flush in progress may hold as many more
 * @param maxPrunableEntries the number of unneeded entries above which a record's causal context is
 *     pruned; see {@link coterie.storage.update.Purge}
 * @param recordsPerLeaf the mean number of records above which the leaves of a Merkle tree are
 *     split
 * @param registerDigester gives the registers of strong keys their Merkle trees
 */
public record StorageSettings(
        int shards,
        Durability durability,
        Duration syncInterval,
        long reserveBytes,
        long initialMapBytes,
        QueueBounds queue,
        long maxHintBytes,
        long memtableBytes,
        int maxPrunableEntries,
        int recordsPerLeaf,
        RegisterDigester registerDigester) {

    private static final long MIB = 1L << 20;

    /**
     * @throws IllegalArgumentException naming the setting that is out of range
     */
    public StorageSettings {
        new ShardMap(shards);
        requireAtLeast("storage.sync-interval in milliseconds", 1, syncInterval.toMillis());
        requireAtLeast("storage.reserve", 0, reserveBytes);
        requireAtLeast("hints.max-bytes", 0, maxHintBytes);
        requireAtLeast("memtableBytes", 1, memtableBytes);
        requireAtLeast("recordsPerLeaf", 1, recordsPerLeaf);
    }

    /**
     * The limits of a writer's queue. Further updates are rejected as overload.
     *
     * @param updates the maximum number of updates
     * @param bytes the maximum total size of their values
     */
    public record QueueBounds(int updates, long bytes) {

        /**
         * @throws IllegalArgumentException naming the bound that is out of range
         */
        public QueueBounds {
            requireAtLeast("the queue's update limit", 1, updates);
            requireAtLeast("the queue's byte limit", 1, bytes);
        }
    }

    private static void requireAtLeast(String name, long min, long value) {
        if (value < min) {
            throw new IllegalArgumentException(
                    name + " must be at least " + min + ", but is " + value);
        }
    }

    public static StorageSettings defaults(int shards) {
        return new StorageSettings(
                shards,
                Durability.SYNC,
                Duration.ofMillis(200),
                16 * MIB,
                1024 * MIB,
                new QueueBounds(16_384, 64 * MIB),
                1024 * MIB,
                16 * MIB,
                Purge.MAX_RETAINED_PRUNABLE_ENTRIES,
                1_024,
                RegisterDigester.OF_CONTENT);
    }

    public StorageSettings withDurability(Durability newDurability, Duration interval) {
        return with(copy -> {
            copy.durability = newDurability;
            copy.syncInterval = interval;
        });
    }

    public StorageSettings withReserveBytes(long bytes) {
        return with(copy -> copy.reserveBytes = bytes);
    }

    public StorageSettings withInitialMapBytes(long bytes) {
        return with(copy -> copy.initialMapBytes = bytes);
    }

    public StorageSettings withQueue(int updates, long bytes) {
        return with(copy -> copy.queue = new QueueBounds(updates, bytes));
    }

    public StorageSettings withMaxHintBytes(long bytes) {
        return with(copy -> copy.maxHintBytes = bytes);
    }

    public StorageSettings withMemtableBytes(long bytes) {
        return with(copy -> copy.memtableBytes = bytes);
    }

    public StorageSettings withMaxPrunableEntries(int entries) {
        return with(copy -> copy.maxPrunableEntries = entries);
    }

    public StorageSettings withRecordsPerLeaf(int records) {
        return with(copy -> copy.recordsPerLeaf = records);
    }

    public StorageSettings withRegisterDigester(RegisterDigester digester) {
        return with(copy -> copy.registerDigester = digester);
    }

    private StorageSettings with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new StorageSettings(
                shards,
                copy.durability,
                copy.syncInterval,
                copy.reserveBytes,
                copy.initialMapBytes,
                copy.queue,
                copy.maxHintBytes,
                copy.memtableBytes,
                copy.maxPrunableEntries,
                copy.recordsPerLeaf,
                copy.registerDigester);
    }

    private final class Copy {
        Durability durability = durability();
        Duration syncInterval = syncInterval();
        long reserveBytes = reserveBytes();
        long initialMapBytes = initialMapBytes();
        QueueBounds queue = queue();
        long maxHintBytes = maxHintBytes();
        long memtableBytes = memtableBytes();
        int maxPrunableEntries = maxPrunableEntries();
        int recordsPerLeaf = recordsPerLeaf();
        RegisterDigester registerDigester = registerDigester();
    }
}
