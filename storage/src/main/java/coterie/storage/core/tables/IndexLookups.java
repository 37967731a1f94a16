package coterie.storage.core.tables;

import coterie.storage.scan.KeyRange;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The rows that a scan of an index will look up, for the entries after its current one. */
public final class IndexLookups implements UpcomingReads {

    public interface Lookup {
        /** Returns the key of an entry's row, or null if the scan ends before the entry. */
        byte @Nullable [] keyOf(byte[] entry, ByteBuffer value);
    }

    private final ReadView view;
    private final ShardTable index;
    private final boolean reverse;
    private final ShardTable table;
    private final Lookup lookup;
    private byte[] position = {};
    private int ahead;
    private int maxAhead;

    public IndexLookups(
            ReadView view, ShardTable index, boolean reverse, ShardTable table, Lookup lookup) {
        this.view = view;
        this.index = index;
        this.reverse = reverse;
        this.table = table;
        this.lookup = lookup;
    }

    /**
     * Notes the next entry of the index that the scan has taken.
     *
     * @param remaining how many further entries the scan expects to take
     */
    public void onEntry(byte[] entry, int remaining) {
        maxAhead = remaining;
        if (ahead > 0 && KeyRange.order(reverse).compare(entry, position) < 0) {
            ahead--;
        } else {
            position = entry;
            ahead = 0;
        }
    }

    @Override
    public @Nullable Consumer<SortedTables.View> next() {
        if (ahead >= maxAhead) {
            return null;
        }
        try (SortedTables.Cursor entries = view.unverifiedCursor(index)) {
            if (!(reverse
                    ? entries.seekBefore(position)
                    : entries.seek(KeyRange.successor(position)))) {
                return null;
            }
            byte[] entry = RowKeys.copyOf(entries.key());
            byte[] key = lookup.keyOf(entry, entries.value());
            if (key == null) {
                return null;
            }
            position = entry;
            ahead++;
            return UpcomingReads.row(table, key);
        }
    }
}
