package coterie.storage.core.tables;

import coterie.storage.scan.KeyRange;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.Row;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the {@link ChecksumBlock}s that one transaction changes in one table. Entries of
 * unchanged rows are copied and never computed again, so a write cannot make a corrupt row look
 * valid.
 */
final class ChecksumUpdate {

    /**
     * A block's bound is a key, but its entries hold only hashes, so splitting a full block reads
     * half of its rows. A block of this size therefore splits earlier, as soon as a new row falls
     * near its middle and can be the bound.
     */
    private static final int EARLY_SPLIT_ENTRIES = 48;

    /** Both parts of an early split have this many entries, so that they are not merged soon. */
    private static final int MIN_SPLIT_ENTRIES = ChecksumBlock.MIN_ENTRIES + 4;

    /** A new row, and the number of entries up to and including its own. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record NewRow(byte[] key, int entryCount) {}

    /** A changed row. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record RowChange(byte[] key, boolean isRemoved, int checksum) {}

    private final ShardTable table;
    private final List<RowChange> changes = new ArrayList<>();

    /** The rows of the checksum table to write, in order. */
    private final List<Map.Entry<byte[], Row>> blockRows = new ArrayList<>();

    /** The entries of the blocks that are being rewritten. */
    private ByteBuffer entries = ByteBuffer.allocate(0);

    /** The rows that the blocks which are being rewritten did not have before. */
    private final List<NewRow> newRows = new ArrayList<>();

    private boolean isCleared;

    ChecksumUpdate(ShardTable table) {
        this.table = table;
    }

    void put(byte[] key, ByteBuffer value) {
        changes.add(new RowChange(key, false, ChecksumBlock.checksum(table, key, value)));
    }

    void remove(byte[] key) {
        changes.add(new RowChange(key, true, 0));
    }

    void clear() {
        changes.clear();
        isCleared = true;
    }

    /**
     * @param view an open, unverified view of the tables before the transaction
     */
    void computeBlocks(SortedTables.View view) {
        List<RowChange> sorted = lastChangeOfEachKey();
        if (isCleared) {
            ChecksumBlock block = ChecksumBlock.read(view, table, new byte[1]);
            while (block.last() != null) {
                block = dropAndReadNext(view, block);
            }
            writeNewBlocks(
                    ChecksumBlock.pending(table, block.salt(), new byte[0]),
                    sorted.stream().filter(change -> !change.isRemoved()).toList(),
                    null);
            return;
        }
        allocateEntries(sorted.size() + ChecksumBlock.MIN_ENTRIES + ChecksumBlock.MAX_ENTRIES);
        try (SortedTables.Cursor rows = view.cursor(table)) {
            int announced = 0;
            for (int done = 0; done < sorted.size(); ) {
                if (done >= announced) {
                    announced = Math.min(sorted.size(), done + UpcomingReads.STEP);
                    view.expect(readsFor(sorted, done, announced));
                }
                done += rewriteBlock(view, rows, sorted.subList(done, sorted.size()));
            }
        }
    }

    private UpcomingReads readsFor(List<RowChange> sorted, int from, int to) {
        return UpcomingReads.of(
                () -> IntStream.range(from, to).boxed(),
                i -> view -> rehearse(view, sorted.subList(i, sorted.size())));
    }

    /**
     * Reads the pages that {@link #rewriteBlock} will need for the first change, so that they can
     * be prefetched.
     */
    private void rehearse(SortedTables.View view, List<RowChange> remaining) {
        RowChange change = remaining.getFirst();
        ChecksumBlock block = ChecksumBlock.read(view, table, change.key());
        if (block.isPending() || change.isRemoved() || block.indexOf(change.key()) >= 0) {
            return;
        }
        try (SortedTables.Cursor rows = view.cursor(table)) {
            var _ = block.countBelow(change.key(), rows);
            long added =
                    remaining.stream()
                            .limit(ChecksumBlock.MAX_ENTRIES)
                            .takeWhile(next -> block.contains(next.key()))
                            .filter(next -> !next.isRemoved() && block.indexOf(next.key()) < 0)
                            .count();
            if (block.size() + added > ChecksumBlock.MAX_ENTRIES) {
                // The block will split, and its new bound is a key from the table. Load the rows of
                // its first half, which the split reads to find that key.
                boolean hasRow = rows.seek(KeyRange.successor(block.after()));
                for (int i = 0; hasRow && i <= (block.size() + added) / 2; i++) {
                    hasRow = rows.next();
                }
            }
        }
    }

    /**
     * Treats the rows that were {@linkplain #put put} as the first rows of a pending block.
     *
     * @param isWholeBlock whether they are all of its rows
     */
    void computeBlocksForPendingRows(ChecksumBlock pending, boolean isWholeBlock) {
        if (isWholeBlock) {
            writeNewBlocks(pending, changes, null);
        } else if (!changes.isEmpty()) {
            writeNewBlocks(pending, changes, changes.getLast().key());
            write(ChecksumBlock.pending(table, pending.salt(), changes.getLast().key()));
        }
    }

    void addTo(ChecksumCache cache) {
        if (ChecksumCache.covers(table)) {
            changes.forEach(change ->
                    cache.onWritten(ChecksumCache.hash(table, change.key()), change.checksum()));
        }
    }

    void writeTo(SortedTables.Transaction transaction) {
        blockRows.forEach(row ->
                transaction.putOrRemove(
                        ShardTable.CHECKSUMS, row.getKey(), row.getValue().value()));
    }

    private List<RowChange> lastChangeOfEachKey() {
        changes.sort((a, b) -> Arrays.compareUnsigned(a.key(), b.key()));
        List<RowChange> distinct = new ArrayList<>(changes.size());
        for (RowChange change : changes) {
            if (!distinct.isEmpty() && Arrays.equals(distinct.getLast().key(), change.key())) {
                distinct.removeLast();
            }
            distinct.add(change);
        }
        return distinct;
    }

    /**
     * Rewrites the block of the first change, and returns the number of changes that it applied.
     */
    private int rewriteBlock(
            SortedTables.View view, SortedTables.Cursor rows, List<RowChange> remaining) {
        ChecksumBlock first = ChecksumBlock.read(view, table, remaining.getFirst().key());
        if (first.isPending()) {
            return remaining.size();
        }
        entries.clear();
        newRows.clear();
        int applied = merge(first, rows, remaining);
        byte[] last = first.last();
        for (ChecksumBlock block = first;
                last != null && entryCount() < ChecksumBlock.MIN_ENTRIES;
                last = block.last()) {
            block = dropAndReadNext(view, block);
            if (block.isPending()) {
                break;
            }
            applied += merge(block, rows, remaining.subList(applied, remaining.size()));
        }
        NewRow bound = newRowNearMiddle();
        if (bound != null) {
            write(first, first.after(), bound.key(), 0, bound.entryCount());
            write(first, bound.key(), last, bound.entryCount(), entryCount());
        } else if (entryCount() <= ChecksumBlock.MAX_ENTRIES) {
            write(first, first.after(), last, 0, entryCount());
        } else {
            writeEntries(
                    first,
                    last,
                    keysAfterChanges(view, first.after(), remaining.subList(0, applied)));
        }
        return applied;
    }

    /** Returns a row after which the entries should split into two blocks, or null. */
    private @Nullable NewRow newRowNearMiddle() {
        int count = entryCount();
        if (count < EARLY_SPLIT_ENTRIES) {
            return null;
        }
        NewRow best = null;
        int bestSmallerPart = Math.max(MIN_SPLIT_ENTRIES, count - ChecksumBlock.MAX_ENTRIES) - 1;
        for (NewRow row : newRows) {
            int smallerPart = Math.min(row.entryCount(), count - row.entryCount());
            if (smallerPart > bestSmallerPart) {
                best = row;
                bestSmallerPart = smallerPart;
            }
        }
        return best;
    }

    private ChecksumBlock dropAndReadNext(SortedTables.View view, ChecksumBlock block) {
        blockRows.add(Map.entry(block.rowKey(), Row.REMOVED));
        return ChecksumBlock.read(
                view, table, KeyRange.successor(Objects.requireNonNull(block.last())));
    }

    /** Appends a block's entries with the changes in its range, and returns the number of those. */
    private int merge(ChecksumBlock block, SortedTables.Cursor rows, List<RowChange> remaining) {
        int copied = 0;
        int applied = 0;
        while (applied < remaining.size() && block.contains(remaining.get(applied).key())) {
            RowChange change = remaining.get(applied++);
            int existing = block.indexOf(change.key());
            // The writer takes a record as new on the word of its block, so the flush must check
            // that against the table. Other new rows need no check behind the last entry.
            boolean isAppended = copied == block.size() && table != ShardTable.RECORDS;
            int index =
                    existing >= 0
                            ? existing
                            : isAppended || change.isRemoved()
                                    ? copied
                                    : block.countBelow(change.key(), rows);
            copyEntries(block, copied, index);
            copied = existing >= 0 ? index + 1 : index;
            if (!change.isRemoved()) {
                entries.putLong(block.hash(change.key())).putInt(change.checksum());
                if (existing < 0) {
                    newRows.add(new NewRow(change.key(), entryCount()));
                }
            }
        }
        copyEntries(block, copied, block.size());
        return applied;
    }

    private void copyEntries(ChecksumBlock block, int from, int to) {
        entries.put(slice(block.entries(), from, to));
    }

    /**
     * Returns the keys that the rewritten blocks will cover after the changes. A block that splits
     * needs keys as its new bounds, but its entries hold only hashes, so the keys are read from the
     * table.
     */
    private List<byte[]> keysAfterChanges(
            SortedTables.View view, byte[] after, List<RowChange> applied) {
        int count = entryCount() - entryCount() / blockCount(); // the last block keeps its bound
        List<byte[]> keys = new ArrayList<>(count);
        try (SortedTables.Cursor rows = new VerifyingCursor(view, table)) {
            byte[] stored = rows.seek(KeyRange.successor(after)) ? rows.key().array() : null;
            for (int next = 0; keys.size() < count; ) {
                int order =
                        stored == null
                                ? 1
                                : next == applied.size()
                                        ? -1
                                        : Arrays.compareUnsigned(stored, applied.get(next).key());
                if (order < 0) {
                    keys.add(Objects.requireNonNull(stored));
                } else if (!applied.get(next++).isRemoved()) {
                    keys.add(applied.get(next - 1).key());
                }
                if (order <= 0) {
                    stored = rows.next() ? rows.key().array() : null;
                }
            }
        }
        return keys;
    }

    private void writeNewBlocks(ChecksumBlock first, List<RowChange> rows, byte @Nullable [] last) {
        allocateEntries(rows.size());
        rows.forEach(row -> entries.putLong(first.hash(row.key())).putInt(row.checksum()));
        writeEntries(first, last, rows.stream().map(RowChange::key).toList());
    }

    /**
     * Writes the entries as blocks of equal size, from the start of one block up to a key.
     *
     * @param keys the key of each entry; not needed for the last block
     */
    private void writeEntries(ChecksumBlock first, byte @Nullable [] last, List<byte[]> keys) {
        int count = entryCount();
        int from = 0;
        for (int blocks = blockCount(); blocks > 0; blocks--) {
            int to = from + (count - from) / blocks;
            write(
                    first,
                    from == 0 ? first.after() : keys.get(from - 1),
                    to == count ? last : keys.get(to - 1),
                    from,
                    to);
            from = to;
        }
    }

    private void write(
            ChecksumBlock first, byte[] after, byte @Nullable [] last, int from, int to) {
        write(new ChecksumBlock(table, first.salt(), after, last, false, slice(entries, from, to)));
    }

    private void write(ChecksumBlock block) {
        blockRows.add(Map.entry(block.rowKey(), new Row(block.encode())));
    }

    private void allocateEntries(int count) {
        entries = ByteBuffer.allocate(count * ChecksumBlock.ENTRY_BYTES);
    }

    private int blockCount() {
        return Math.max(1, Math.ceilDiv(entryCount(), ChecksumBlock.MAX_ENTRIES));
    }

    private int entryCount() {
        return entries.position() / ChecksumBlock.ENTRY_BYTES;
    }

    private static ByteBuffer slice(ByteBuffer entries, int from, int to) {
        return entries.slice(
                from * ChecksumBlock.ENTRY_BYTES, (to - from) * ChecksumBlock.ENTRY_BYTES);
    }
}
