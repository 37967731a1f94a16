package coterie.server;

import coterie.storage.core.ShardCopyReader;
import coterie.storage.table.ShardTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.zip.ZipFile;

/** Merges the sorted shards of several backups, so that all copies of a row come together. */
final class BackupRows implements AutoCloseable {

    private static final Comparator<RowCopy> ORDER =
            Comparator.comparing((RowCopy copy) -> copy.cursor().table())
                    .thenComparing(copy -> copy.cursor().key(), Arrays::compareUnsigned);

    private final List<ZipFile> files = new ArrayList<>();
    private final PriorityQueue<RowCopy> cursors = new PriorityQueue<>(ORDER);
    private final List<RowCopy> current = new ArrayList<>();
    private final Set<ShardTable> tables;

    /** One node's copy of a row. */
    record RowCopy(String node, ShardCopyReader cursor) {}

    /** Rows of other tables are skipped. */
    BackupRows(Set<ShardTable> tables) {
        this.tables = tables;
    }

    /** Adds a backup that has passed {@link BackupFile#check()}. */
    void add(BackupFile backup) throws IOException {
        ZipFile zip = new ZipFile(backup.path().toFile());
        files.add(zip);
        for (int shard = 0; shard < backup.manifest().shards(); shard++) {
            current.add(
                    new RowCopy(
                            backup.manifest().node(),
                            new ShardCopyReader(BackupFile.openShard(zip, shard))));
        }
    }

    /** The copies of the next row, valid until the next call; empty after the last row. */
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
        return List.copyOf(current);
    }

    @Override
    public void close() throws IOException {
        for (ZipFile file : files) {
            file.close();
        }
    }
}
