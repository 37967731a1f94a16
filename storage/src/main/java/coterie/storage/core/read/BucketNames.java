package coterie.storage.core.read;

import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.memtable.MergingCursor;
import coterie.storage.core.memtable.OverlayStack;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.Tables;
import coterie.storage.scan.ShardTable;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Lists the buckets that have keys in a shard, with one seek per bucket and partition in the tables
 * and overlays. Each seek uses its own view, so that scans can run in between.
 */
public final class BucketNames {

    private final Tables tables;
    private final WriteBuffers buffers;

    public BucketNames(Tables tables, WriteBuffers buffers) {
        this.tables = tables;
        this.buffers = buffers;
    }

    /**
     * Returns the buckets of strong keys if {@code forRegisters} is true, and otherwise those of
     * ordinary keys.
     */
    public SortedSet<String> list(boolean forRegisters) throws MalformedException {
        ShardTable index = forRegisters ? ShardTable.REGISTER_LISTING : ShardTable.LISTING;
        SortedSet<String> buckets = new TreeSet<>();
        for (byte[] row = ceilingKey(index, new byte[1]); row != null; ) {
            String bucket = KeyCodec.decodeListingKey(ByteBuffer.wrap(row)).bucket();
            buckets.add(bucket);
            row = ceilingKey(index, afterBucket(row, bucket));
        }
        return buckets;
    }

    /** Returns the first listing key at or after {@code from}, or null. */
    private byte @Nullable [] ceilingKey(ShardTable index, byte[] from) {
        OverlayStack overlays = buffers.syncedOverlays();
        try (ReadView view = tables.scanView().open();
                MergingCursor cursor =
                        new MergingCursor(overlays, view, index, MergingCursor.ANY_PREFIX, from)) {
            while (cursor.next()) {
                if (cursor.value() != null) {
                    return cursor.key();
                }
            }
            return null;
        }
    }

    /** Byte 0 terminates the bucket name, so replacing it with 1 skips all keys of the bucket. */
    public static byte[] afterBucket(byte[] listingKey, String bucket) {
        byte[] after = Arrays.copyOf(listingKey, Short.BYTES + bucket.length() + 1);
        after[after.length - 1] = 1;
        return after;
    }
}
