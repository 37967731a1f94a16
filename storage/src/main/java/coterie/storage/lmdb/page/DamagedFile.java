package coterie.storage.lmdb.page;

import static coterie.storage.lmdb.page.LmdbPage.HEADER_BYTES;
import static coterie.storage.lmdb.page.LmdbPage.NODE_HEADER_BYTES;

import coterie.storage.binary.MalformedException;
import coterie.storage.core.DamagedTables;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.ShardState;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Reads a corrupt LMDB file without LMDB, and skips only the rows that it cannot locate. */
public final class DamagedFile implements DamagedTables {

    /**
     * A corrupt length could cause a huge allocation, so a longer value is read only if the header
     * of its first overflow page confirms the length.
     */
    private static final int MAX_UNCONFIRMED_BYTES = 1 << 20;

    private final FileChannel file;
    private final long fileBytes;
    private final int pageBytes;
    private final long lastCommit;
    private final boolean hasBothCommits;
    private final boolean skipsBadSectors;
    private final Set<Long> unreadableOffsets = new HashSet<>();
    private final Map<String, ByteBuffer> trees = new HashMap<>();

    /**
     * @param skipsBadSectors if not, a read error is thrown
     */
    public DamagedFile(FileChannel file, boolean skipsBadSectors) throws IOException {
        this.skipsBadSectors = skipsBadSectors;
        this.file = file;
        this.fileBytes = file.size();
        this.pageBytes = findPageBytes();
        List<ByteBuffer> metas = new ArrayList<>(List.of(page(0), page(1)));
        metas.sort(Comparator.comparingLong(meta -> meta.getLong(PageValidator.COMMIT_OFFSET)));
        // Prefer the meta page with the higher transaction id. That id may itself be corrupt, so
        // use the other page if its tables hold a later state of the shard.
        long older = useCommitOf(metas.getFirst());
        boolean hasOlder = !trees.isEmpty();
        long newer = useCommitOf(metas.getLast());
        this.hasBothCommits = hasOlder && !trees.isEmpty();
        this.lastCommit =
                trees.isEmpty() || (newer >= 0 && newer < older)
                        ? useCommitOf(metas.getFirst())
                        : newer;
    }

    public boolean isOfOlderReleaseAndBefore(long commit) {
        return !trees.containsKey(ShardTable.CHECKSUMS.tableName())
                && lastCommit >= 0
                && lastCommit < commit;
    }

    /**
     * Throws unless the skipped reads were caused by bad sectors: they must still fail, while other
     * pages are readable. After a temporary error or a failure of the whole disk, the salvage would
     * otherwise drop intact rows.
     */
    public void requireOnlyBadSectorsSkipped() throws IOException {
        if (unreadableOffsets.isEmpty()) {
            return;
        }
        if (unreadableOffsets.stream().anyMatch(this::isReadable)
                || LongStream.range(0, fileBytes / pageBytes)
                        .noneMatch(page -> isReadable(page * pageBytes))) {
            throw new IOException("the disk fails to read it");
        }
    }

    private boolean isReadable(long offset) {
        try {
            return file.read(ByteBuffer.allocate(1), offset) > 0;
        } catch (IOException _) {
            return false;
        }
    }

    /**
     * Finds the page size by looking for the second meta page, which begins with the page number 1.
     * The size in the first meta page may be corrupt, so it is only the fallback.
     */
    private int findPageBytes() {
        for (int bytes = 4_096; bytes <= 1 << 16; bytes *= 2) {
            if (read(bytes, Long.BYTES).getLong(0) == 1) {
                return bytes;
            }
        }
        return Math.clamp(
                read(PageValidator.FREE_LIST_OFFSET, Integer.BYTES).getInt(0), 4_096, 1 << 16);
    }

    /** Loads a meta page's catalogue, and returns the commit number of its state, or -1. */
    private long useCommitOf(ByteBuffer meta) {
        trees.clear();
        ByteBuffer catalogue = meta.slice(PageValidator.CATALOGUE_OFFSET, PageValidator.TREE_BYTES);
        new Walk((name, tree) ->
                trees.put(
                        new String(name, StandardCharsets.ISO_8859_1).replace("\0", ""),
                        ByteBuffer.wrap(Arrays.copyOf(tree, PageValidator.TREE_BYTES))))
                .run(catalogue);
        long[] commit = {-1};
        forEachRow(
                ShardTable.SHARD,
                (_, value) -> {
                    try {
                        commit[0] = ShardState.decode(ByteBuffer.wrap(value)).commitNumber();
                    } catch (MalformedException _) {
                        // Skip the row: it is either not the shard's state, or corrupt.
                    }
                });
        return commit[0];
    }

    @Override
    public boolean mayLackLastTransaction() {
        return !hasBothCommits;
    }

    @Override
    public boolean forEachRow(ShardTable table, BiConsumer<byte[], byte[]> visitor) {
        ByteBuffer tree = trees.get(table.tableName());
        return tree != null && new Walk(visitor).run(tree);
    }

    @Override
    public void forEachStrayRow(BiConsumer<byte[], byte[]> visitor) {
        for (long number = 0; number * pageBytes < fileBytes; number++) {
            ByteBuffer page = page(number);
            if (page.getChar(10) == LmdbPage.LEAF) {
                nodes(page).forEach(node -> visitRow(page, node, visitor));
            }
        }
    }

    private final class Walk {
        private final BiConsumer<byte[], byte[]> visitor;

        /**
         * The branch pages that were visited. Corrupt branches can form a cycle, so none is
         * followed twice.
         */
        private final Set<Long> branches = new HashSet<>();

        private boolean isIntact = true;
        private long rows;

        Walk(BiConsumer<byte[], byte[]> visitor) {
            this.visitor = visitor;
        }

        boolean run(ByteBuffer description) {
            ByteBuffer tree = description.order(ByteOrder.nativeOrder());
            if (tree.getLong(40) != -1) {
                visit(tree.getLong(40), tree.getChar(6), 0);
            }
            return isIntact && rows == tree.getLong(32);
        }

        private void visit(long number, int height, int depth) {
            ByteBuffer page = page(number);
            int type = page.getChar(10);
            boolean isLeaf = type == LmdbPage.LEAF || (type != LmdbPage.BRANCH && height == 1);
            try {
                var _ = new LmdbPage(number, page, height == 1);
            } catch (CorruptShardException _) {
                isIntact = false;
            }
            if (isLeaf) {
                rows += nodes(page).count();
                nodes(page).forEach(node -> visitRow(page, node, visitor));
            } else if (depth < PageValidator.MAX_DEPTH && branches.add(number)) {
                nodes(page)
                        .forEach(node ->
                                visit(
                                        (long) page.getChar(node + 4) << Integer.SIZE
                                                | Integer.toUnsignedLong(page.getInt(node)),
                                        height - 1,
                                        depth + 1));
            }
        }
    }

    /** The offsets of a page's nodes. */
    private IntStream nodes(ByteBuffer page) {
        return IntStream.range(HEADER_BYTES / 2, Math.min(page.getChar(12), pageBytes) / 2)
                .map(index -> page.getChar(2 * index))
                .filter(node -> node > HEADER_BYTES && node + NODE_HEADER_BYTES <= pageBytes);
    }

    /** Passes a leaf's row to the visitor, with an empty value if its value cannot be located. */
    private void visitRow(ByteBuffer page, int node, BiConsumer<byte[], byte[]> visitor) {
        int start = node + NODE_HEADER_BYTES + page.getChar(node + 6);
        int length = Math.max(0, page.getInt(node));
        if (start > pageBytes) {
            return;
        }
        byte[] value = {};
        if ((page.getChar(node + 4) & LmdbPage.LARGE_VALUE) == 0) {
            value = RowKeys.copyOf(page.slice(start, Math.min(length, pageBytes - start)));
        } else if (start + Long.BYTES <= pageBytes) {
            long first = page.getLong(start);
            ByteBuffer header = read(first * pageBytes, HEADER_BYTES);
            boolean isConfirmed =
                    header.getLong(0) == first
                            && header.getChar(10) == LmdbPage.OVERFLOW
                            && (long) header.getInt(12) * pageBytes > length;
            if (isConfirmed || length <= MAX_UNCONFIRMED_BYTES) {
                value = read(first * pageBytes + HEADER_BYTES, length).array();
            }
        }
        visitor.accept(
                RowKeys.copyOf(page.slice(node + NODE_HEADER_BYTES, page.getChar(node + 6))),
                value);
    }

    private ByteBuffer page(long number) {
        return read(number * pageBytes, pageBytes);
    }

    /** Reads a part of the file, with zeros for bytes that are unreadable or outside the file. */
    private ByteBuffer read(long offset, int length) {
        ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
        try {
            boolean hasMore = offset >= 0 && offset < fileBytes;
            while (hasMore && bytes.hasRemaining()) {
                hasMore = file.read(bytes, offset + bytes.position()) >= 0;
            }
        } catch (ClosedChannelException e) {
            // An interrupt has closed the channel. That must not count as a bad sector.
            throw new UncheckedIOException(e);
        } catch (IOException e) {
            if (!skipsBadSectors) {
                throw new UncheckedIOException(e);
            }
            // Leave the rest as zeros, so that the salvage loses only the rows in this read.
            unreadableOffsets.add(offset + bytes.position());
        }
        return bytes.clear();
    }
}
