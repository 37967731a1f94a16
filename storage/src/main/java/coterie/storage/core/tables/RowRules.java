package coterie.storage.core.tables;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.PendingRepairCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.codec.RegisterRowCodec;
import coterie.storage.scan.ExpiryScan;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.ExpiryRows;
import coterie.storage.table.RowKeys;
import coterie.storage.table.Rows;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** What can be checked about a row without its entry in {@link ShardTable#CHECKSUMS}. */
public final class RowRules {

    private RowRules() {}

    /** Whether this is a corrupt record, register or hint, which other replicas can replace. */
    public static boolean failsOwnChecksum(ShardTable table, ByteBuffer value) {
        try {
            switch (table) {
                case RECORDS -> RecordCodec.decode(value);
                case REGISTERS -> RegisterRowCodec.decode(value);
                case HINTS -> HintCodec.decode(value);
                default -> {}
            }
            return false;
        } catch (MalformedException _) {
            return true;
        }
    }

    /**
     * Whether a row's key is valid, and the row agrees with its index or with the row that it
     * indexes.
     */
    public static boolean isConsistent(
            ShardTable table, byte[] key, ByteBuffer value, Rows rows, Partitioner partitioner) {
        ByteBuffer keyBuffer = ByteBuffer.wrap(key);
        try {
            return switch (table) {
                case RECORDS, REGISTERS -> {
                    if (table == ShardTable.REGISTERS && key.length == Short.BYTES) {
                        yield true;
                    }
                    ShardTable index = listingOf(table, key);
                    yield isInItsPartition(key, partitioner)
                            && (index == null
                                    || rows.get(index, KeyCodec.listingKeyOf(key)) != null);
                }
                case LISTING, REGISTER_LISTING -> {
                    Key listed = KeyCodec.decodeListingKey(keyBuffer);
                    byte[] recordKey = KeyCodec.recordKey(partitioner.of(listed), listed);
                    yield Arrays.equals(key, KeyCodec.listingKeyOf(recordKey))
                            && rows.get(
                                            table == ShardTable.LISTING
                                                    ? ShardTable.RECORDS
                                                    : ShardTable.REGISTERS,
                                            recordKey)
                                    != null;
                }
                case HINTS -> isHintIndexed(keyBuffer, value, rows);
                case TOMBSTONES, FOLDS -> isInItsPartition(key, partitioner);
                case EXPIRIES -> {
                    ExpiryScan.Entry entry = ExpiryRows.decode(key);
                    yield entry.partition().equals(partitioner.of(entry.key()));
                }
                case PENDING_REPAIRS ->
                        PendingRepairCodec.decode(keyBuffer).partition().value()
                                < partitioner.partitions();
                // These rows need no check here. Their readers check the values, and hinted handoff
                // handles an index row without a hint.
                case HINT_ORDER, CHANGES, SHARD, TREES, CHECKSUMS -> true;
            };
        } catch (MalformedException _) {
            return false;
        }
    }

    /** Returns the index that must list a row, or null. */
    public static @Nullable ShardTable listingOf(ShardTable table, byte[] key)
            throws MalformedException {
        if (table == ShardTable.REGISTERS && key.length > Short.BYTES) {
            String bucket = KeyCodec.decodeRecordKey(ByteBuffer.wrap(key)).bucket();
            return !Key.isInternalBucket(bucket) || Key.hasCollections(bucket)
                    ? ShardTable.REGISTER_LISTING
                    : null;
        }
        return table == ShardTable.RECORDS ? ShardTable.LISTING : null;
    }

    public static boolean isInItsPartition(byte[] recordKey, Partitioner partitioner)
            throws MalformedException {
        Key key = KeyCodec.decodeRecordKey(ByteBuffer.wrap(recordKey));
        return Arrays.equals(recordKey, KeyCodec.recordKey(partitioner.of(key), key));
    }

    /**
     * Whether a hint has its row in the order index. An unreadable hint or index row passes,
     * because hinted handoff handles it without stopping the shard.
     */
    private static boolean isHintIndexed(ByteBuffer hintKey, ByteBuffer value, Rows rows)
            throws MalformedException {
        Key key = KeyCodec.decodeHintKey(hintKey);
        NodeId target = KeyCodec.decodeTarget(new Input(hintKey));
        try {
            ByteBuffer indexRow =
                    rows.get(
                            ShardTable.HINT_ORDER,
                            RowKeys.hintOrder(target, HintCodec.decode(value).order()));
            return indexRow != null && HintCodec.decodeRow(indexRow).key().equals(key);
        } catch (MalformedException _) {
            return true;
        }
    }
}
