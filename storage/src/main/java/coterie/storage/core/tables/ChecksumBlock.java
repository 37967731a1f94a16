package coterie.storage.core.tables;

import coterie.storage.codec.KeyCodec;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A row of {@link ShardTable#CHECKSUMS}. It lists all rows in a key range of another table, in key
 * order, each as the hash of its key and a checksum of its table, key and value. The ranges of a
 * table's blocks leave no gaps. The layout is in {@code storage/FORMATS.md}.
 *
 * @param salt keeps clients from choosing keys with equal hashes
 * @param after the exclusive lower bound, which is empty in a table's first block
 * @param last the inclusive upper bound, or null in a table's last block
 * @param isPending whether the rows have no checksums yet, which only a last block may say
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record ChecksumBlock(
        ShardTable table,
        long salt,
        byte[] after,
        byte @Nullable [] last,
        boolean isPending,
        ByteBuffer entries) {

    /**
     * With this many entries and the longest keys as bounds, a block still fits into half a page.
     * LMDB would give a larger row a whole overflow page.
     */
    public static final int MAX_ENTRIES = 64;

    /** A smaller block is merged into the next one. */
    public static final int MIN_ENTRIES = 16;

    static final int ENTRY_BYTES = Long.BYTES + Integer.BYTES;

    private static final int HEADER_BYTES = Integer.BYTES + 1 + Long.BYTES + Short.BYTES;

    /**
     * The size of the largest valid block. Decoding rejects a longer row before it computes the
     * checksum, because a corrupt length could lead that read beyond the end of the file.
     */
    public static final int MAX_BYTES =
            HEADER_BYTES + KeyCodec.MAX_HINT_BYTES + MAX_ENTRIES * ENTRY_BYTES;

    static final long HASH_FACTOR = 0x9E37_79B9_7F4A_7C15L;

    public static ChecksumBlock pending(ShardTable table, long salt, byte[] after) {
        return new ChecksumBlock(table, salt, after, null, true, ByteBuffer.allocate(0));
    }

    /**
     * Reads the block whose range contains a key. It is valid until the view is closed.
     *
     * @param key null for the table's last block
     */
    static ChecksumBlock read(SortedTables.View view, ShardTable table, byte @Nullable [] key) {
        try (SortedTables.Cursor cursor = view.cursor(ShardTable.CHECKSUMS)) {
            ChecksumBlock block =
                    cursor.seek(rowKey(table, key))
                            ? decode(table, RowKeys.copyOf(cursor.key()), cursor.value())
                            : null;
            if (block == null || !(key == null ? block.last == null : block.contains(key))) {
                throw new CorruptShardException(table, "has missing or corrupt checksums");
            }
            return block;
        }
    }

    public static @Nullable ChecksumBlock decode(ShardTable table, byte[] rowKey, ByteBuffer row) {
        if (rowKey.length == 0
                || rowKey[0] >> 1 != table.number()
                || row.remaining() < HEADER_BYTES
                || row.remaining() > MAX_BYTES) {
            return null;
        }
        ByteBuffer in = row.slice();
        if (in.getInt() != checksum(ShardTable.CHECKSUMS, rowKey, in)) {
            return null;
        }
        boolean isPending = in.get() == 1;
        long salt = in.getLong();
        byte[] after = new byte[in.getShort()];
        in.get(after);
        byte[] last = rowKey.length == 1 ? null : Arrays.copyOfRange(rowKey, 1, rowKey.length);
        return new ChecksumBlock(table, salt, after, last, isPending, in.slice());
    }

    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + after.length + entries.remaining());
        out.putInt(0)
                .put((byte) (isPending ? 1 : 0))
                .putLong(salt)
                .putShort((short) after.length)
                .put(after)
                .put(entries.duplicate());
        return out.putInt(0, checksum(ShardTable.CHECKSUMS, rowKey(), out.position(Integer.BYTES)))
                .array();
    }

    public byte[] rowKey() {
        return rowKey(table, last);
    }

    /** Blocks sort by their upper bounds, so a seek to this key finds the block of a row. */
    public static byte[] rowKey(ShardTable table, byte @Nullable [] key) {
        if (key == null) {
            return new byte[] {(byte) (2 * table.number() + 1)};
        }
        byte[] rowKey = new byte[1 + key.length];
        rowKey[0] = (byte) (2 * table.number());
        System.arraycopy(key, 0, rowKey, 1, key.length);
        return rowKey;
    }

    public static int checksum(ShardTable table, byte[] key, ByteBuffer value) {
        int start = value.position();
        CRC32C crc = new CRC32C();
        crc.update(table.number());
        crc.update(key);
        crc.update(value);
        value.position(start);
        return (int) crc.getValue();
    }

    public boolean contains(byte[] key) {
        return (after.length == 0 || Arrays.compareUnsigned(after, key) < 0)
                && (last == null || Arrays.compareUnsigned(key, last) <= 0);
    }

    public int size() {
        return entries.limit() / ENTRY_BYTES;
    }

    public int checksumAt(int index) {
        return entries.getInt(index * ENTRY_BYTES + Long.BYTES);
    }

    long hash(byte[] key) {
        return KeyedHash.of(key, salt, HASH_FACTOR);
    }

    /** Returns the index of the key's entry, or -1. */
    public int indexOf(byte[] key) {
        long hash = hash(key);
        for (int offset = 0; offset < entries.limit(); offset += ENTRY_BYTES) {
            if (entries.getLong(offset) == hash) {
                return offset / ENTRY_BYTES;
            }
        }
        return -1;
    }

    /**
     * Throws unless the entry belongs to the key, which is null if the table has no further row.
     */
    void requireKey(int index, byte @Nullable [] key) {
        if (key == null || entries.getLong(index * ENTRY_BYTES) != hash(key)) {
            throw CorruptShardException.wrongKeys(table);
        }
    }

    /**
     * Returns the number of entries below a key of this block. The rows on both sides of the key
     * must have adjacent entries, which proves that none is missing between them.
     *
     * @param rows an unverified cursor, which is left at any position
     */
    int countBelow(byte[] key, SortedTables.Cursor rows) {
        byte[] ceiling = rows.seek(key) ? RowKeys.copyOf(rows.key()) : null;
        int index = ceiling != null && contains(ceiling) ? indexOf(ceiling) : size();
        if (index < 0 || (ceiling != null && Arrays.compareUnsigned(ceiling, key) < 0)) {
            throw CorruptShardException.wrongKeys(table);
        }
        if (index > 0) {
            boolean hasLower = ceiling == null ? rows.seekBefore(key) : rows.previous();
            byte[] lower = hasLower ? RowKeys.copyOf(rows.key()) : key;
            requireKey(index - 1, Arrays.compareUnsigned(lower, key) < 0 ? lower : null);
        }
        return index;
    }

    /**
     * Returns the value of an entry's row. If it is corrupt and can be repaired in place, returns
     * bytes that the table's decoder rejects.
     */
    ByteBuffer verify(int index, byte[] key, ByteBuffer value) {
        if (checksumAt(index) == checksum(table, key, value)) {
            return value;
        }
        if (table == ShardTable.TREES || table == ShardTable.HINT_ORDER) {
            return ByteBuffer.allocate(0);
        }
        // A value that fails its own checksum is the corrupt side, and the other replicas can
        // repair it. If the value passes, this block may be the stale side, and a repair would
        // overwrite good data, so stop the shard instead.
        if (RowRules.failsOwnChecksum(table, value)) {
            return value;
        }
        throw new CorruptShardException(table, "has a row with a stale or wrong value");
    }
}
