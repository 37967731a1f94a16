package coterie.storage.lmdb;

import coterie.storage.core.Engine;
import coterie.storage.core.ShardCopy;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A point-in-time snapshot of each shard of a running node, including everything synced before it.
 * While it is open, LMDB cannot reuse pages, so its files grow with each write. A single thread
 * opens, reads and closes it.
 */
public final class DirectorySnapshot implements AutoCloseable {

    private final List<LmdbView> views = new ArrayList<>();

    /**
     * These flushes stay open until the snapshot closes, so that the shards flush each memtable in
     * one LMDB transaction. Every additional transaction would leave pages that cannot be reused
     * yet.
     */
    private final List<Engine.Flush> flushes;

    private final List<LmdbTables> tablesInBackup = new ArrayList<>();

    private DirectorySnapshot(List<LmdbShard> shards) {
        flushes = new ArrayList<>(shards.stream().map(shard -> shard.engine().flush()).toList());
    }

    static DirectorySnapshot of(Path directory, List<LmdbShard> shards) throws IOException {
        DirectorySnapshot snapshot = new DirectorySnapshot(shards);
        try {
            for (LmdbShard shard : shards) {
                snapshot.tablesInBackup.add(shard.tables());
                shard.tables()
                        .beginBackup(
                                Math.min(
                                        directory.toFile().getUsableSpace(),
                                        Math.max(1L << 36, shard.tables().endBytes())));
            }
            LmdbShard.awaitFlushes(snapshot.flushes);
            for (LmdbShard shard : shards) {
                shard.tables().snapshotView().open();
                snapshot.views.add(shard.tables().snapshotView());
            }
            return snapshot;
        } catch (IOException | RuntimeException e) {
            snapshot.close();
            throw e;
        }
    }

    public int shardCount() {
        return views.size();
    }

    /** Whether a shard is waiting for this snapshot to close. If so, the reader must abort. */
    public boolean isBlockingShard() {
        return views.stream().anyMatch(LmdbView::hasWaiters);
    }

    public void writeShard(int shard, OutputStream out) throws IOException {
        ShardCopy.write(views.get(shard), out);
    }

    @Override
    public void close() {
        views.forEach(LmdbView::close);
        flushes.forEach(Engine.Flush::close);
        flushes.clear();
        tablesInBackup.forEach(LmdbTables::endBackup);
        tablesInBackup.clear();
    }
}
