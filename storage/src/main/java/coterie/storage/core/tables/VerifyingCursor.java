package coterie.storage.core.tables;

import coterie.storage.scan.KeyRange;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A cursor that moves through a table and its {@link ChecksumBlock}s in step, and throws if they
 * differ.
 */
final class VerifyingCursor implements SortedTables.Cursor {

    private final SortedTables.View view;
    private final ShardTable table;
    private final SortedTables.Cursor rows;
    private @Nullable ChecksumBlock block;
    private int index;
    private byte @Nullable [] key;

    /**
     * @param view an open, unverified view
     */
    VerifyingCursor(SortedTables.View view, ShardTable table) {
        this.view = view;
        this.table = table;
        this.rows = view.cursor(table);
    }

    @Override
    public boolean seek(byte[] target) {
        ChecksumBlock found = ChecksumBlock.read(view, table, target);
        index = found.isPending() ? 0 : found.countBelow(target, rows);
        return arriveForwards(found, rows.seek(target));
    }

    @Override
    public boolean seekBefore(byte[] target) {
        ChecksumBlock found = ChecksumBlock.read(view, table, target);
        index = found.isPending() ? -1 : found.countBelow(target, rows) - 1;
        return arriveBackwards(found, rows.seekBefore(target));
    }

    @Override
    public boolean next() {
        index++;
        return block == null ? seek(new byte[1]) : arriveForwards(block, rows.next());
    }

    @Override
    public boolean previous() {
        index--;
        return arriveBackwards(Objects.requireNonNull(block), rows.previous());
    }

    private boolean arriveForwards(ChecksumBlock from, boolean hasRow) {
        key = hasRow ? RowKeys.copyOf(rows.key()) : null;
        ChecksumBlock current = from;
        while (index >= current.size() && current.last() != null) {
            current = ChecksumBlock.read(view, table, KeyRange.successor(current.last()));
            index = 0;
        }
        return verifyKey(current);
    }

    private boolean arriveBackwards(ChecksumBlock from, boolean hasRow) {
        key = hasRow ? RowKeys.copyOf(rows.key()) : null;
        ChecksumBlock current = from;
        while (current.after().length > 0
                && (current.isPending() ? key == null || !current.contains(key) : index < 0)) {
            current = ChecksumBlock.read(view, table, current.after());
            index = current.size() - 1;
        }
        return verifyKey(current);
    }

    private boolean verifyKey(ChecksumBlock current) {
        block = current;
        if (index >= 0 && index < current.size()) {
            current.requireKey(index, key);
        } else if (key != null && !(current.isPending() && current.contains(key))) {
            throw CorruptShardException.wrongKeys(table);
        }
        return key != null;
    }

    @Override
    public ByteBuffer key() {
        return ByteBuffer.wrap(Objects.requireNonNull(key));
    }

    @Override
    public ByteBuffer value() {
        ChecksumBlock current = Objects.requireNonNull(block);
        return current.isPending()
                ? rows.value()
                : current.verify(index, Objects.requireNonNull(key), rows.value());
    }

    @Override
    public void close() {
        rows.close();
    }
}
