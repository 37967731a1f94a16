package coterie.storage.lmdb;

import coterie.storage.ShardTable;
import coterie.storage.core.Engine;
import coterie.storage.core.ShardCopy;
import coterie.storage.core.ShardSnapshot;
import coterie.storage.core.WritePause;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * A point-in-time snapshot of each shard of a running node, including everything synced before it.
 * It is taken either by {@link #flush}, or by {@link #pause} and {@link #resume}. From then until
 * it is closed, LMDB cannot reuse pages, so its files grow with each write. A single thread takes,
 * reads and closes it.
 */
public final class DirectorySnapshot implements AutoCloseable {

    private final List<LmdbShard> shards = new ArrayList<>();
    private final List<LmdbView> views = new ArrayList<>();

    /** By shard. Each is dropped once it is written, because it may hold two memtables. */
    private final Map<Integer, ShardSnapshot> unwritten = new HashMap<>();

    /**
     * These flushes stay open until the snapshot closes, so that the shards flush each memtable in
     * one LMDB transaction. Every additional transaction would leave pages that cannot be reused
     * yet.
     */
    private final List<Engine.Flush> flushes = new ArrayList<>();

    private final List<WritePause> pauses = new ArrayList<>();

    private DirectorySnapshot() {}

    /** Reserves space in the memory maps, which cannot grow while the snapshot is open. */
    static DirectorySnapshot prepare(Path directory, List<LmdbShard> shards) {
        DirectorySnapshot snapshot = new DirectorySnapshot();
        try {
            for (LmdbShard shard : shards) {
                snapshot.shards.add(shard);
                shard.tables()
                        .beginBackup(
                                Math.min(
                                        directory.toFile().getUsableSpace(),
                                        Math.max(1L << 36, shard.tables().endBytes())));
            }
            return snapshot;
        } catch (RuntimeException e) {
            snapshot.close();
            throw e;
        }
    }

    /** Takes the snapshot without delaying writes. Each shard then has its own point in time. */
    public void flush() throws IOException {
        for (LmdbShard shard : shards) {
            shard.requireIntact();
            flushes.add(shard.engine().flush());
        }
        LmdbShard.awaitFlushes(flushes);
        flushes.forEach(flush -> openNextView(flush.snapshot()));
    }

    /**
     * Pauses the writes of all shards, and takes the snapshot. It is valid only if {@link #resume}
     * returns true.
     *
     * @param limit the time after which the shards resume by themselves
     * @return false if a shard did not pause in time
     */
    public boolean pause(Duration limit) {
        List<CompletableFuture<ShardSnapshot>> snapshots = new ArrayList<>();
        for (LmdbShard shard : shards) {
            CompletableFuture<ShardSnapshot> snapshot = new CompletableFuture<>();
            pauses.add(shard.engine().pauseWrites(limit.toNanos(), snapshot::complete));
            snapshots.add(snapshot.orTimeout(limit.toNanos(), TimeUnit.NANOSECONDS));
        }
        try {
            snapshots.forEach(snapshot -> openNextView(snapshot.join()));
            return true;
        } catch (CompletionException _) {
            return false;
        }
    }

    /** Returns whether all shards were still paused. */
    public boolean resume() {
        boolean wereAllPaused = !pauses.isEmpty();
        for (WritePause pause : pauses) {
            wereAllPaused &= pause.resume();
        }
        pauses.clear();
        return wereAllPaused;
    }

    private void openNextView(ShardSnapshot snapshot) {
        LmdbView view = shards.get(views.size()).tables().snapshotView();
        view.open();
        unwritten.put(views.size(), snapshot);
        views.add(view);
    }

    public int shardCount() {
        return views.size();
    }

    /** An upper bound on the rows that {@link #writeShard} has yet to write for all shards. */
    public long estimatedRows() {
        long rows = unwritten.values().stream().mapToLong(ShardSnapshot::bufferedRows).sum();
        for (LmdbView view : views) {
            for (ShardTable table : ShardTable.CHECKSUMMED) {
                rows += view.commit().rows(table);
            }
        }
        return rows;
    }

    /** Whether a shard is waiting for this snapshot to close. If so, the reader must abort. */
    public boolean isBlockingShard() {
        return views.stream().anyMatch(LmdbView::hasWaiters);
    }

    /** Call it at most once for each shard. */
    public void writeShard(int shard, OutputStream out) throws IOException {
        ShardCopy.write(Objects.requireNonNull(unwritten.remove(shard)), views.get(shard), out);
    }

    @Override
    public void close() {
        var _ = resume();
        views.forEach(LmdbView::close);
        views.clear();
        flushes.forEach(Engine.Flush::close);
        flushes.clear();
        shards.forEach(shard -> shard.tables().endBackup());
        shards.clear();
    }
}
