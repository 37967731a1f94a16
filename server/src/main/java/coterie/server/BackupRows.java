package coterie.server;

import coterie.storage.core.CopiedRows;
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

    private static final Comparator<Copy> ORDER =
            Comparator.comparing((Copy copy) -> copy.rows().table())
                    .thenComparing(copy -> copy.rows().key(), Arrays::compareUnsigned);

    private final List<ZipFile> files = new ArrayList<>();
    private final PriorityQueue<Copy> heads = new PriorityQueue<>(ORDER);
    private final List<Copy> current = new ArrayList<>();
    private final Set<ShardTable> tables;

    /** One node's copy of a row. */
    record Copy(String node, CopiedRows rows) {}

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
                    new Copy(
                            backup.manifest().node(),
                            new CopiedRows(BackupFile.shard(zip, shard))));
        }
    }

    /** The copies of the next row, valid until the next call; empty after the last row. */
    List<Copy> next() throws IOException {
        for (Copy copy : current) {
            while (copy.rows().next()) {
                if (tables.contains(copy.rows().table())) {
                    heads.add(copy);
                    break;
                }
            }
        }
        current.clear();
        while (!heads.isEmpty()
                && (current.isEmpty() || ORDER.compare(current.getFirst(), heads.element()) == 0)) {
            current.add(heads.remove());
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
