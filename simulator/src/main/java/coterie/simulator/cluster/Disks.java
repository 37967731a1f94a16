package coterie.simulator.cluster;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.ShardMap;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.PendingRepairCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.row.Hint;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.ShardTable;
import coterie.storage.testkit.SimulatedDevice;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.version.Dot;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * The disks of a {@link Machine}, one for each shard. Their contents are accessible whether or not
 * a process is running.
 */
public final class Disks {

    private final Partitioner partitioner;
    private final List<SimulatedDisk> disks = new ArrayList<>();

    Disks(Partitioner partitioner, int shards) {
        this.partitioner = partitioner;
        for (int shard = 0; shard < shards; shard++) {
            disks.add(new SimulatedDisk());
        }
    }

    SimulatedDisk disk(int shard) {
        return disks.get(shard);
    }

    List<SimulatedDevice> devices() {
        return disks.stream().map(SimulatedDisk::device).toList();
    }

    int shardCount() {
        return disks.size();
    }

    public int shardOf(Key key) {
        return new ShardMap(disks.size()).shardOf(partitioner.of(key));
    }

    List<PartitionId> partitionsOf(int shard) {
        ShardMap shards = new ShardMap(disks.size());
        return partitioner.all().stream()
                .filter(partition -> shards.shardOf(partition) == shard)
                .toList();
    }

    /** Replaces the shard's disk with an empty one. */
    void wipe(int shard) {
        disks.set(shard, new SimulatedDisk());
    }

    public List<SimulatedDisk> copyAll() {
        return disks.stream().map(SimulatedDisk::copy).toList();
    }

    /** Replaces the disks with the result of an earlier {@link #copyAll}. */
    void restore(List<SimulatedDisk> copies) {
        for (int shard = 0; shard < copies.size(); shard++) {
            disks.set(shard, copies.get(shard));
        }
    }

    /** Reads the machine's own record of the key, ignoring hints. */
    RecordLookup readRecord(Key key) {
        byte[] record =
                diskOf(key)
                        .recoverableRows(ShardTable.RECORDS)
                        .get(KeyCodec.recordKey(partitioner.of(key), key));
        if (record == null) {
            return RecordLookup.Missing.MISSING;
        }
        try {
            return new RecordLookup.Found(RecordCodec.decode(ByteBuffer.wrap(record)));
        } catch (MalformedException _) {
            return RecordLookup.Corrupt.CORRUPT;
        }
    }

    /** Whether a hint for the target and key exists but cannot be decoded. */
    boolean hasCorruptHint(NodeId target, Key key) {
        return hintRow(target, key) != null && hint(target, key) == null;
    }

    private byte @Nullable [] hintRow(NodeId target, Key key) {
        NavigableMap<byte[], byte[]> hints = diskOf(key).recoverableRows(ShardTable.HINTS);
        if (hints.isEmpty()) {
            return null;
        }
        Output out = new Output();
        KeyCodec.encodeHintKey(out, target, key);
        return hints.get(out.toBytes());
    }

    /** Returns the hint for the target and key, or null if it is missing or corrupt. */
    public @Nullable Hint hint(NodeId target, Key key) {
        byte[] hint = hintRow(target, key);
        try {
            return hint == null ? null : HintCodec.decode(ByteBuffer.wrap(hint));
        } catch (MalformedException _) {
            return null;
        }
    }

    boolean hasPendingRepair(PendingRepair pendingRepair) {
        Output out = new Output();
        PendingRepairCodec.encode(out, pendingRepair);
        int shard = new ShardMap(disks.size()).shardOf(pendingRepair.partition());
        return disks.get(shard)
                .recoverableRows(ShardTable.PENDING_REPAIRS)
                .containsKey(out.toBytes());
    }

    /** Whether any disk started empty and has not yet completed anti-entropy repair. */
    public boolean needRecovery() {
        return disks.stream()
                .anyMatch(disk ->
                        disk.mayHaveLostData()
                                || disk
                                        .recoverableRows(ShardTable.PENDING_REPAIRS)
                                        .keySet()
                                        .stream()
                                        .anyMatch(Disks::isEmptyStartRepair));
    }

    private static boolean isEmptyStartRepair(byte[] encodedRepair) {
        return decodeRepair(encodedRepair).reason() == PendingRepair.Reason.POSSIBLE_DATA_LOSS;
    }

    private static PendingRepair decodeRepair(byte[] encodedRepair) {
        try {
            return PendingRepairCodec.decode(ByteBuffer.wrap(encodedRepair));
        } catch (MalformedException malformed) {
            throw new IllegalStateException(malformed);
        }
    }

    public List<PendingRepair> pendingRepairs() {
        return disks.stream()
                .flatMap(disk -> disk.recoverableRows(ShardTable.PENDING_REPAIRS).keySet().stream())
                .map(Disks::decodeRepair)
                .toList();
    }

    /** The number of hints on all disks, for all targets. */
    public int hintCount() {
        return disks.stream()
                .mapToInt(disk -> disk.recoverableRows(ShardTable.HINT_ORDER).size())
                .sum();
    }

    /**
     * Whether the record covers the dot and has at least this replica count. A corrupt or
     * unverified record also counts, because it may have contained the write.
     */
    public boolean hasWriteInRecord(Key key, Dot dot, int replicaCount) {
        RecordLookup lookup = readRecord(key);
        return !lookup.verified()
                || (lookup instanceof RecordLookup.Found found
                        && found.record().replicaCount() >= replicaCount
                        && lookup.siblings().context().covers(dot));
    }

    /** Whether the hint for the target covers the dot and has at least this replica count. */
    public boolean hasWriteInHint(NodeId target, Key key, Dot dot, int replicaCount) {
        Hint hint = hint(target, key);
        return hint != null
                && hint.record().replicaCount() >= replicaCount
                && hint.record().siblings().context().covers(dot);
    }

    /** Returns whether the record existed. */
    boolean corruptRecord(Key key) {
        return diskOf(key).corrupt(partitioner.of(key), key);
    }

    /** Returns whether the hint existed. */
    boolean corruptHint(NodeId target, Key key) {
        return diskOf(key).corruptHint(target, key);
    }

    /**
     * Silently removes the key's record, and the saved Merkle trees that include it. Returns
     * whether the record existed.
     */
    public boolean loseRecord(Key key) {
        diskOf(key).loseTrees();
        return diskOf(key).loseRecord(partitioner.of(key), key);
    }

    private SimulatedDisk diskOf(Key key) {
        return disks.get(shardOf(key));
    }

    void clearFaults() {
        disks.forEach(SimulatedDisk::clearFaults);
    }
}
