package coterie.storage.core;

import coterie.storage.ShardTable;
import java.util.Iterator;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reads that a thread is about to make one after another. When it has to wait for the disk,
 * they are rehearsed, so that their pages load together. Data in memory never needs them.
 */
public interface UpcomingReads {

    UpcomingReads NONE = () -> null;

    /** Long work announces this many reads at a time, so that no page is evicted before its use. */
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
