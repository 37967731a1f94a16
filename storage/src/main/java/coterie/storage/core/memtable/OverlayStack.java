package coterie.storage.core.memtable;

import coterie.storage.core.tables.RecordDecoder;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.Row;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stack of in-memory overlays above LMDB at one moment. A reader takes the stack first and an
 * LMDB snapshot second, so it misses nothing that existed when it began.
 *
 * @param layers the overlays, newest first
 */
public record OverlayStack(List<Overlay> layers) {

    public static final OverlayStack EMPTY = new OverlayStack(List.of());

    public OverlayStack withTop(Overlay topLayer) {
        List<Overlay> newLayers = new ArrayList<>(layers.size() + 1);
        newLayers.add(topLayer);
        newLayers.addAll(layers);
        return new OverlayStack(newLayers);
    }

    /** Returns the key's record, or null if no overlay has it and the caller must read LMDB. */
    public @Nullable RecordLookup get(byte[] recordKey) {
        return get(recordKey, RecordDecoder.UNCACHED);
    }

    public @Nullable RecordLookup get(byte[] recordKey, RecordDecoder decoder) {
        for (int i = 0; i < layers.size(); i++) {
            Overlay layer = layers.get(i);
            RecordLookup lookup = layer.record(recordKey, decoder);
            if (lookup != null) {
                return lookup;
            }
        }
        return null;
    }

    /** Returns the key's row, or null if no overlay has it and the caller must read LMDB. */
    public @Nullable Row row(ShardTable table, byte[] key) {
        for (int i = 0; i < layers.size(); i++) {
            Overlay layer = layers.get(i);
            Row row = layer.row(table, key);
            if (row != null) {
                return row;
            }
        }
        return null;
    }

    /** The merged {@link Overlay#keys} of all layers. */
    Iterator<byte[]> keys(ShardTable table, byte[] start, boolean reverse) {
        List<Iterator<byte[]>> runs = new ArrayList<>();
        layers.forEach(layer -> runs.addAll(layer.keys(table, start, reverse)));
        return new MergingIterator(runs, reverse);
    }
}
