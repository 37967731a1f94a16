package coterie.storage.core;

import coterie.ring.PartitionId;
import coterie.storage.Held;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.MalformedException;
import coterie.storage.table.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the buckets that a shard has keys of, by one seek for each bucket and partition, in the
 * tables and in what lies over them. Each seek has a view of its own, so that scans go on between
 * them.
 */
final class BucketNames {

    private static final byte[] ALL = {};

    private final Tables tables;
    private final Layers layers;

    BucketNames(Tables tables, Layers layers) {
        this.tables = tables;
        this.layers = layers;
    }

    /** Those of records, or of cells that are listed. */
    SortedSet<String> all(boolean ofCells) throws MalformedException {
        SortedSet<String> buckets = new TreeSet<>();
        for (byte[] row = next(ofCells, new byte[1]); row != null; ) {
            String bucket = KeyCodec.decodeListingKey(ByteBuffer.wrap(row)).bucket();
            buckets.add(bucket);
            // A zero ends the bucket's name, so a one there stands behind all of its keys.
            byte[] behind = Arrays.copyOf(row, Short.BYTES + bucket.length() + 1);
            behind[behind.length - 1] = 1;
            row = next(ofCells, behind);
        }
        return buckets;
    }

    /** The first listing key from there on, or null. */
    private byte @Nullable [] next(boolean ofCells, byte[] from) throws MalformedException {
        Above above = layers.synced();
        try (ReadView view = tables.background().renew()) {
            return ofCells ? nextCell(above, view, from) : nextRecord(above, view, from);
        }
    }

    private static byte @Nullable [] nextCell(Above above, ReadView view, byte[] from) {
        List<byte[]> found = new ArrayList<>(1);
        new LayeredRows(above, view)
                .walk(
                        Table.CELL_LISTING,
                        from,
                        (key, _) -> {
                            found.add(new byte[key.remaining()]);
                            key.get(key.position(), found.getFirst());
                            return false;
                        });
        return found.isEmpty() ? null : found.getFirst();
    }

    private static byte @Nullable [] nextRecord(Above above, ReadView view, byte[] from)
            throws MalformedException {
        try (Walk walk =
                new Walk(
                        view.cursor(Table.LISTING), above.appeared(from, true), ALL, from, false)) {
            while (walk.next()) {
                ByteBuffer row = ByteBuffer.wrap(walk.key());
                PartitionId partition = PartitionId.of(Short.toUnsignedInt(row.getShort(0)));
                byte[] recordKey = KeyCodec.recordKey(partition, KeyCodec.decodeListingKey(row));
                if (!(above.get(recordKey) instanceof Held.Missing)) {
                    return walk.key();
                }
            }
            return null;
        }
    }
}
