package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RegisterRowCodec;
import coterie.storage.row.RegisterDigester;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.RegisterRows;
import coterie.storage.row.Stamp;
import coterie.storage.scan.ShardTable;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The implementation of {@link RegisterRows} that buffers an update's changes to one partition.
 * Only the shard's writer uses it.
 */
public final class BufferedRegisterRows implements RegisterRows {

    private final Partitioner partitioner;
    private final PartitionId partition;
    private final Rows rows;
    private final Supplier<RowChanges> changes;
    private final Function<Key, @Nullable ChangeIndex> changeIndexForKey;
    private final RegisterDigester digester;

    /**
     * The key that was last read or written, whose row is cached. The Merkle trees need a row's
     * previous contents, and an update reads a row before it changes it, so this saves a second
     * read.
     */
    private @Nullable Key lastKey;

    private RegisterRow lastRow = RegisterRow.Missing.MISSING;

    /**
     * @param rows the current rows, including all earlier changes
     * @param changes supplies the change buffer, whose contents are immediately visible in {@code
     *     rows}. It is called only when something changes, because an update without changes needs
     *     no sync
     * @param changeIndexForKey returns the change index for a key, or null if its bucket has none
     */
    public BufferedRegisterRows(
            Partitioner partitioner,
            PartitionId partition,
            Rows rows,
            Supplier<RowChanges> changes,
            Function<Key, @Nullable ChangeIndex> changeIndexForKey,
            RegisterDigester digester) {
        this.digester = digester;
        this.changeIndexForKey = changeIndexForKey;
        this.partitioner = partitioner;
        this.partition = partition;
        this.rows = rows;
        this.changes = changes;
    }

    @Override
    public RegisterRow partitionRow() {
        return RegisterRowReader.partitionRow(rows, partition);
    }

    @Override
    public void putPartitionRow(byte[] content) {
        changes.get()
                .put(
                        ShardTable.REGISTERS,
                        RowKeys.partition(partition),
                        RegisterRowCodec.encode(content));
    }

    @Override
    public RegisterRow get(Key key) {
        requireInPartition(key);
        if (!key.equals(lastKey)) {
            lastRow = RegisterRowReader.get(rows, partition, key);
            lastKey = key;
        }
        return lastRow;
    }

    @Override
    public void put(Key key, byte[] content, boolean listed) {
        replace(key, content);
        updateListing(key, listed);
    }

    @Override
    public void replace(Key key, byte[] content) {
        recordTreeChange(key, new RegisterRow.Present(content));
        changes.get()
                .put(
                        ShardTable.REGISTERS,
                        KeyCodec.recordKey(partition, key),
                        RegisterRowCodec.encode(content));
    }

    @Override
    public void remove(Key key) {
        if (!(get(key) instanceof RegisterRow.Missing)) {
            recordTreeChange(key, RegisterRow.Missing.MISSING);
            changes.get().remove(ShardTable.REGISTERS, KeyCodec.recordKey(partition, key));
            updateListing(key, false);
            ChangeIndex index = changeIndexForKey.apply(key);
            if (index != null) {
                index.remove(key, true);
            }
        }
    }

    @Override
    public void recordChange(Key key, Supplier<Stamp> stamp) {
        ChangeIndex index = changeIndexForKey.apply(key);
        if (index != null) {
            index.moveToEnd(key, true, stamp.get());
        }
    }

    @Override
    public void moveExpiry(Key key, long fromMillis, long toMillis) {
        if (fromMillis != toMillis) {
            requireInPartition(key);
            ExpiryRows.move(
                    changes.get(), true, KeyCodec.recordKey(partition, key), fromMillis, toMillis);
        }
    }

    private void recordTreeChange(Key key, RegisterRow after) {
        RegisterRow before = get(key);
        changes.get().addRegisterChange(digester.changeOf(partition, key, before, after));
        lastRow = after;
    }

    private void updateListing(Key key, boolean listed) {
        byte[] rowKey = RowKeys.listing(partition, key.bucket(), key.bytes());
        boolean isListed = rows.get(ShardTable.REGISTER_LISTING, rowKey) != null;
        if (listed && !isListed) {
            changes.get().put(ShardTable.REGISTER_LISTING, rowKey, new byte[0]);
        } else if (isListed && !listed) {
            changes.get().remove(ShardTable.REGISTER_LISTING, rowKey);
        }
    }

    private void requireInPartition(Key key) {
        if (!partitioner.of(key).equals(partition)) {
            throw new IllegalArgumentException(key + " does not belong to partition " + partition);
        }
    }
}
