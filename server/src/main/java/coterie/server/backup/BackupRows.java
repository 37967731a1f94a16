package coterie.server.backup;

import coterie.storage.core.ShardCopyReader;
import coterie.storage.scan.ShardTable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/** Merges the sorted shards of several backups, so that all copies of a row come together. */
final class BackupRows implements AutoCloseable {

    private static final Comparator<RowCopy> ORDER =
            Comparator.comparing((RowCopy copy) -> copy.cursor().table())
                    .thenComparing(copy -> copy.cursor().key(), Arrays::compareUnsigned);

    private final List<ZipFile> files = new ArrayList<>();
    private final List<ShardStream> shards = new ArrayList<>();
    private final PriorityQueue<RowCopy> cursors = new PriorityQueue<>(ORDER);
    private final List<RowCopy> current = new ArrayList<>();
    private final Set<ShardTable> tables;

    /**
     * One copy of a row.
     *
     * @param node the node that stored it, or empty for a row of {@link HintRuns}
     */
    record RowCopy(String node, ShardCopyReader cursor) {
        boolean isHint() {
            return node.isEmpty();
        }

        ByteBuffer key() {
            return ByteBuffer.wrap(cursor.key());
        }

        /** Call it at most once. */
        ByteBuffer readValue() throws IOException {
            return ByteBuffer.wrap(cursor.value());
        }
    }

    /** Rows of other tables are skipped. */
    BackupRows(Set<ShardTable> tables) {
        this.tables = tables;
    }

    /** The uncompressed size of a backup's rows. */
    static long sizeBytes(BackupFile backup) throws IOException {
        long bytes = 0;
        try (ZipFile zip = new ZipFile(backup.path().toFile())) {
            for (int shard = 0; shard < backup.manifest().shards(); shard++) {
                bytes += backup.shardEntry(zip, shard).getSize();
            }
        }
        return bytes;
    }

    /**
     * @param progress receives the number of uncompressed bytes of each read
     */
    void add(BackupFile backup, LongConsumer progress) throws IOException {
        ZipFile zip = new ZipFile(backup.path().toFile());
        files.add(zip);
        for (int shard = 0; shard < backup.manifest().shards(); shard++) {
            ShardStream stream = new ShardStream(zip, backup.shardEntry(zip, shard), progress);
            shards.add(stream);
            current.add(new RowCopy(backup.manifest().node(), new ShardCopyReader(stream)));
        }
    }

    void addHints(InputStream run) {
        current.add(new RowCopy("", new ShardCopyReader(run)));
    }

    /**
     * The copies of the next row, valid until the next call; empty after the last row. Only then
     * have the checksums of the files been verified.
     */
    List<RowCopy> next() throws IOException {
        for (RowCopy copy : current) {
            while (copy.cursor().next()) {
                if (tables.contains(copy.cursor().table())) {
                    cursors.add(copy);
                    break;
                }
            }
        }
        current.clear();
        while (!cursors.isEmpty()
                && (current.isEmpty()
                        || ORDER.compare(current.getFirst(), cursors.element()) == 0)) {
            current.add(cursors.remove());
        }
        if (current.isEmpty()) {
            for (ShardStream shard : shards) {
                shard.verifyChecksum();
            }
        }
        return List.copyOf(current);
    }

    @Override
    public void close() throws IOException {
        for (ZipFile file : files) {
            file.close();
        }
    }

    /** Reports progress, and verifies the entry's checksum, which ZipFile does not do. */
    private static final class ShardStream extends CheckedInputStream {
        private final String name;
        private final long expectedChecksum;
        private final LongConsumer progress;

        ShardStream(ZipFile zip, ZipEntry entry, LongConsumer progress) throws IOException {
            super(zip.getInputStream(entry), new CRC32());
            this.name = zip.getName();
            this.expectedChecksum = entry.getCrc();
            this.progress = progress;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            int count = super.read(bytes, offset, length);
            progress.accept(Math.max(0, count));
            return count;
        }

        void verifyChecksum() throws IOException {
            transferTo(OutputStream.nullOutputStream());
            if (getChecksum().getValue() != expectedChecksum) {
                throw new ZipException(name + " has a wrong checksum");
            }
        }
    }
}
