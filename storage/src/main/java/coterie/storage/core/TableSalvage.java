package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.SalvagedChecksums.Verdict;
import coterie.storage.core.tables.RowRules;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import coterie.storage.update.Slot;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Copies the records, the registers or the hints of corrupt tables.
 *
 * <p>There are three sources of evidence for a row: the row itself, its entry among the checksums,
 * and its index. It is copied if it matches its entry or, where the checksums are lost, if it is
 * valid in itself and the index does not contradict it. Otherwise a key that has existed gets an
 * empty value, which every reader treats as a corrupt row.
 */
final class TableSalvage {

    static final byte[] CORRUPT = {};

    private final ShardTable table;
    private final ShardTable index;
    private final DamagedTables damaged;
    private final SalvagedChecksums checksums;
    private final BatchedTables copy;
    private final BatchedTables undecided;
    private final Partitioner partitioner;
    private boolean needsIndex;

    TableSalvage(
            ShardTable table,
            DamagedTables damaged,
            SalvagedChecksums checksums,
            BatchedTables copy,
            BatchedTables scratch,
            Partitioner partitioner) {
        this.table = table;
        this.index =
                switch (table) {
                    case RECORDS -> ShardTable.LISTING;
                    case REGISTERS -> ShardTable.REGISTER_LISTING;
                    default -> ShardTable.HINT_ORDER;
                };
        this.damaged = damaged;
        this.checksums = checksums;
        this.copy = copy;
        this.undecided = scratch;
        this.partitioner = partitioner;
    }

    /**
     * @param areChecksumsCurrent whether the checksums are known to be the latest. If not, stray
     *     rows are ignored, because stale checksums could verify a stale row in a free page
     * @param listener receives the ranges that may lack rows whose keys are unknown
     */
    void run(boolean areChecksumsCurrent, SalvagedChecksums.GapListener listener) {
        boolean isIntact = damaged.forEachRow(table, this::onRow);
        checksums.findGaps(table, copy, (_, _, _) -> needsIndex = true);
        if (!needsIndex) {
            return;
        }
        if (areChecksumsCurrent) {
            damaged.forEachStrayRow((key, value) -> {
                if (isValid(key) && checksums.judge(table, key, value) == Verdict.VERIFIED) {
                    copy.put(table, key, value);
                }
            });
        }
        if (table == ShardTable.REGISTERS) {
            partitioner.all().forEach(this::markPartitionRowIfMissing);
        }
        boolean isIndexIntact = damaged.forEachRow(index, this::onIndexRow);
        undecided.forEachRow(table, (key, value) -> onUnindexedRow(key, value, isIndexIntact));
        checksums.findGaps(
                table,
                copy,
                (from, to, isCertain) ->
                        listener.onGap(from, to, isCertain || !(isIntact || isIndexIntact)));
    }

    /**
     * Stores a corrupt row for a partition-wide row that the checksums list, but that is missing.
     * No index has its key. If it were left as a gap, the gap would begin in the previous
     * partition, which would lose its votes too.
     */
    private void markPartitionRowIfMissing(PartitionId partition) {
        byte[] key = RowKeys.partition(partition);
        if (copy.get(table, key) == null
                && checksums.judge(table, key, CORRUPT) == Verdict.WRONG_VALUE) {
            copy.put(table, key, CORRUPT);
        }
    }

    private void onRow(byte[] key, byte[] value) {
        Verdict verdict = checksums.judge(table, key, value);
        needsIndex |= verdict != Verdict.VERIFIED;
        if (verdict == Verdict.VERIFIED) {
            copy.put(table, key, value);
        } else if (isValid(key)) {
            boolean isPlausible =
                    verdict == Verdict.UNKNOWN
                            && !RowRules.failsOwnChecksum(table, ByteBuffer.wrap(value));
            undecided.put(table, key, isPlausible ? value : CORRUPT);
        }
    }

    private void onIndexRow(byte[] indexKey, byte[] indexValue) {
        byte[] key = indexedKey(indexKey, indexValue);
        if (key == null || copy.get(table, key) != null) {
            return;
        }
        byte[] value = undecided.get(table, key);
        Verdict verdict = checksums.judge(table, key, CORRUPT);
        if (value != null) {
            copy.put(table, key, value);
        } else if (verdict == Verdict.UNKNOWN
                ? checksums.judge(index, indexKey, indexValue) != Verdict.WRONG_KEY
                : verdict != Verdict.WRONG_KEY) {
            copy.put(table, key, CORRUPT);
        }
    }

    private void onUnindexedRow(byte[] key, byte[] value, boolean isIndexIntact) {
        if (copy.get(table, key) != null) {
            return;
        }
        if (!isIndexIntact || !hasIndexRow(key)) {
            copy.put(table, key, value);
        } else if (checksums.judge(table, key, value) != Verdict.WRONG_KEY) {
            copy.put(table, key, CORRUPT);
        }
    }

    private boolean hasIndexRow(byte[] key) {
        try {
            return table != ShardTable.REGISTERS || RowRules.listingOf(table, key) != null;
        } catch (MalformedException _) {
            return false;
        }
    }

    private boolean isValid(byte[] key) {
        try {
            if (table == ShardTable.HINTS) {
                var _ = KeyCodec.decodeHintKey(ByteBuffer.wrap(key));
                return true;
            }
            return key.length == Short.BYTES
                    ? table == ShardTable.REGISTERS
                            && ByteBuffer.wrap(key).getChar() < partitioner.partitions()
                    : RowRules.isInItsPartition(key, partitioner);
        } catch (MalformedException _) {
            return false;
        }
    }

    /** Returns null if the index row is invalid. */
    private byte @Nullable [] indexedKey(byte[] indexKey, byte[] indexValue) {
        try {
            if (table == ShardTable.HINTS) {
                NodeId target = KeyCodec.decodeTarget(new Input(indexKey));
                return RowKeys.hint(
                        new Slot.Hint(
                                target, HintCodec.decodeRow(ByteBuffer.wrap(indexValue)).key()));
            }
            Key listed = KeyCodec.decodeListingKey(ByteBuffer.wrap(indexKey));
            byte[] key = KeyCodec.recordKey(partitioner.of(listed), listed);
            return Arrays.equals(indexKey, KeyCodec.listingKeyOf(key)) ? key : null;
        } catch (MalformedException _) {
            return null;
        }
    }
}
