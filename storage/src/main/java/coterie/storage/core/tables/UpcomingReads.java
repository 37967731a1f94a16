package coterie.storage.core.tables;

import coterie.storage.scan.ShardTable;
import java.util.Iterator;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reads that a thread is about to make one after another. When the thread has to wait for the
 * disk, it prefetches the pages of these reads together, instead of waiting for each in turn. While
 * all data is in memory, they are never evaluated.
 */
public interface UpcomingReads {

    UpcomingReads NONE = () -> null;

    /**
     * A long task announces only this many reads at a time. If it prefetched more, pages could be
     * evicted before it uses them.
     */
    int STEP = 256;

    /**
     * Returns the next read, or null if there is none for now. It is repeated until all its pages
     * are in memory, so it must have no effect.
     */
    @Nullable Consumer<SortedTables.View> next();

    /** The supplier is called at most once, and only if the reads are needed. */
    static <T> UpcomingReads of(
            Supplier<Stream<T>> items, Function<T, Consumer<SortedTables.View>> read) {
        return new UpcomingReads() {
            private @Nullable Iterator<T> remaining;

            @Override
            public @Nullable Consumer<SortedTables.View> next() {
                if (remaining == null) {
                    remaining = items.get().iterator();
                }
                return remaining.hasNext() ? read.apply(remaining.next()) : null;
            }
        };
    }

    static UpcomingReads ofRows(ShardTable table, Supplier<Stream<byte[]>> keys) {
        return of(keys, key -> row(table, key));
    }

    /** Touches every page of a row and of its checksum. */
    static Consumer<SortedTables.View> row(ShardTable table, byte[] key) {
        return view -> {
            boolean isChecksum = table == ShardTable.CHECKSUMS;
            if (!isChecksum) {
                var _ = view.get(table, key);
            }
            try (SortedTables.Cursor checksums = view.cursor(ShardTable.CHECKSUMS)) {
                if (checksums.seek(isChecksum ? key : ChecksumBlock.rowKey(table, key))) {
                    var _ = checksums.value();
                }
            }
        };
    }
}
