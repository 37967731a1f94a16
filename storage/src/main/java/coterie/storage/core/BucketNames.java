package coterie.storage.core;

import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.table.ShardTable;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Lists the buckets that have keys in a shard, with one seek per bucket and partition in the tables
 * and overlays. Each seek uses its own view, so that scans can run in between.
 */
final class BucketNames {

    private final Tables tables;
    private final WriteBuffers layers;

    BucketNames(Tables tables, WriteBuffers layers) {
        this.tables = tables;
        this.layers = layers;
    }

    /** Those of records, or of cells that are listed. */
    SortedSet<String> all(boolean ofCells) throws MalformedException {
        ShardTable index = ofCells ? ShardTable.CELL_LISTING : ShardTable.LISTING;
        SortedSet<String> buckets = new TreeSet<>();
        for (byte[] row = next(index, new byte[1]); row != null; ) {
            String bucket = KeyCodec.decodeListingKey(ByteBuffer.wrap(row)).bucket();
            buckets.add(bucket);
            // A zero ends the bucket's name, so a one there stands behind all of its keys.
            byte[] behind = Arrays.copyOf(row, Short.BYTES + bucket.length() + 1);
            behind[behind.length - 1] = 1;
            row = next(index, behind);
        }
        return buckets;
    }

    /** The first listing key from there on, or null. */
    private byte @Nullable [] next(ShardTable index, byte[] from) {
        OverlayStack above = layers.synced();
        try (ReadView view = tables.background().renew();
                MergingCursor walk =
                        new MergingCursor(above, view, index, MergingCursor.ANY_PREFIX, from)) {
            while (walk.next()) {
                if (walk.value() != null) {
                    return walk.key();
                }
            }
            return null;
        }
    }
}
