package coterie.storage.core;

import coterie.storage.codec.KeyCodec;
import coterie.storage.core.tables.ChecksumBlock;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.ShardTable;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The valid {@link ChecksumBlock}s of corrupt tables, against which a salvage verifies the other
 * rows.
 */
final class SalvagedChecksums {

    /**
     * A salvage tries to correct at most this many invalid blocks. Each attempt tests every bit,
     * and more invalid blocks than this are not the result of single flipped bits.
     */
    private static final int MAX_CORRECTIONS = 256;

    private static final List<ShardTable> TABLES = ShardTable.CHECKSUMMED;

    /** What the checksums say about a row. */
    enum Verdict {
        VERIFIED,
        /** The key exists, with another value. */
        WRONG_VALUE,
        WRONG_KEY,
        /** The row's block is lost, or the shard never had one. */
        UNKNOWN
    }

    private final BatchedTables scratch;
    private final boolean isIntact;
    private @Nullable ChecksumBlock recent;
    private int corrections;

    SalvagedChecksums(DamagedTables damaged, BatchedTables scratch) {
        this.scratch = scratch;
        this.isIntact = damaged.forEachRow(ShardTable.CHECKSUMS, this::keepIfValid);
        scratch.flush();
    }

    private void keepIfValid(byte[] key, byte[] value) {
        BooleanSupplier isValid = () -> decode(key, value) != null;
        if (isValid.getAsBoolean()
                || (value.length <= ChecksumBlock.MAX_BYTES
                        && corrections++ < MAX_CORRECTIONS
                        && (correctOneBit(value, isValid) || correctOneBit(key, isValid)))) {
            scratch.put(ShardTable.CHECKSUMS, key, value);
        }
    }

    /**
     * Flips each bit in turn until the block is valid, and returns whether that succeeded. At a
     * block's size, CRC-32C identifies a single flipped bit, and a corrected block can verify up to
     * 64 rows.
     */
    private static boolean correctOneBit(byte[] bytes, BooleanSupplier isValid) {
        for (int bit = 0; bit < bytes.length * Byte.SIZE; bit++) {
            byte original = bytes[bit / Byte.SIZE];
            bytes[bit / Byte.SIZE] = (byte) (original ^ (1 << (bit % Byte.SIZE)));
            if (isValid.getAsBoolean()) {
                return true;
            }
            bytes[bit / Byte.SIZE] = original;
        }
        return false;
    }

    private static @Nullable ChecksumBlock decode(byte[] key, byte[] value) {
        int table = key.length == 0 ? -1 : key[0] >> 1;
        return table < 0 || table >= TABLES.size()
                ? null
                : ChecksumBlock.decode(TABLES.get(table), key, ByteBuffer.wrap(value));
    }

    boolean isIntact() {
        return isIntact;
    }

    Verdict judge(ShardTable table, byte[] key, byte[] value) {
        if (key.length == 0 || key.length > KeyCodec.MAX_HINT_BYTES) {
            return Verdict.WRONG_KEY;
        }
        ChecksumBlock block = recent;
        if (block == null || block.table() != table || !block.contains(key)) {
            block = nextBlock(table, key);
            recent = block;
        }
        if (block == null || !block.contains(key)) {
            return Verdict.UNKNOWN;
        }
        int index = block.indexOf(key);
        if (index < 0) {
            return Verdict.WRONG_KEY;
        }
        return block.checksumAt(index) == ChecksumBlock.checksum(table, key, ByteBuffer.wrap(value))
                ? Verdict.VERIFIED
                : Verdict.WRONG_VALUE;
    }

    /** The first block that ends at or after the key. */
    private @Nullable ChecksumBlock nextBlock(ShardTable table, byte[] key) {
        var row = scratch.ceiling(ShardTable.CHECKSUMS, ChecksumBlock.rowKey(table, key));
        ChecksumBlock block = row == null ? null : decode(row.getKey(), row.getValue());
        return block == null || block.table() != table || block.isPending() ? null : block;
    }

    /** Receives a range of keys in which a copy may lack rows. */
    interface GapListener {
        /**
         * Reports one range.
         *
         * @param to exclusive, or null for the table's end
         * @param isCertain true if the checksums list a missing row, false if they are missing too
         */
        void onGap(byte[] from, byte @Nullable [] to, boolean isCertain);
    }

    /** Compares the keys of a copy with those that the checksums list. */
    void findGaps(ShardTable table, BatchedTables copy, GapListener listener) {
        copy.flush();
        for (byte[] done = new byte[0]; done != null; ) {
            ChecksumBlock block = nextBlock(table, KeyRange.successor(done));
            if (block == null) {
                listener.onGap(done, null, false);
                return;
            }
            if (Arrays.compareUnsigned(done, block.after()) < 0) {
                listener.onGap(done, KeyRange.successor(block.after()), false);
            }
            findGaps(block, copy, listener);
            done = block.last();
        }
    }

    private static void findGaps(ChecksumBlock block, BatchedTables copy, GapListener listener) {
        byte[] previous = block.after();
        int expectedIndex = 0;
        var row = copy.ceiling(block.table(), KeyRange.successor(previous));
        while (row != null && block.contains(row.getKey())) {
            int index = block.indexOf(row.getKey());
            if (index > expectedIndex) {
                listener.onGap(previous, row.getKey(), true);
            }
            if (index >= 0) {
                previous = row.getKey();
                expectedIndex = index + 1;
            }
            row = copy.ceiling(block.table(), KeyRange.successor(row.getKey()));
        }
        if (expectedIndex < block.size()) {
            byte[] last = block.last();
            listener.onGap(previous, last == null ? null : KeyRange.successor(last), true);
        }
    }
}
