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

    /** Enough for the flushes that are running when a backup is aborted. */
    private static final long MIN_FREE_BYTES_PER_SHARD = 256L << 20;

    private final List<LmdbShard> shards = new ArrayList<>();
    private final List<LmdbView> views = new ArrayList<>();

    /** By shard. Each is dropped once it is written, because it may hold two memtables. */
    private final Map<Integer, ShardSnapshot> unwritten = new HashMap<>();

    private final List<WritePause> pauses = new ArrayList<>();

    private final Path directory;
    private long initialBytes;

    private DirectorySnapshot(Path directory) {
        this.directory = directory;
    }

    /** Reserves space in the memory maps, which cannot grow while the snapshot is open. */
    static DirectorySnapshot prepare(Path directory, List<LmdbShard> shards) {
        DirectorySnapshot snapshot = new DirectorySnapshot(directory);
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
        List<Engine.Flush> flushes = new ArrayList<>();
        try {
            for (LmdbShard shard : shards) {
                shard.requireIntact();
                flushes.add(shard.engine().flush());
            }
            LmdbShard.awaitFlushes(flushes);
            flushes.forEach(flush -> openNextView(flush.snapshot()));
        } finally {
            flushes.forEach(Engine.Flush::close);
        }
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

    /** Fails with the cause if a shard has stopped. */
    public void requireRunningShards() throws IOException {
        for (LmdbShard shard : shards) {
            shard.requireIntact();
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
        initialBytes += view.commit().pages().endBytes();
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

    /** Whether writes need this snapshot to close, now or soon. If so, the reader must abort. */
    public boolean isBlockingShard() {
        return views.stream().anyMatch(LmdbView::hasWaiters) || isFillingDisk();
    }

    /** On a small disk, the files may grow until they have taken half of the free space. */
    private boolean isFillingDisk() {
        long grownBytes = -initialBytes;
        long freeBytes = Long.MAX_VALUE;
        for (LmdbShard shard : shards.subList(0, views.size())) {
            grownBytes += shard.tables().endBytes();
            freeBytes = Math.min(freeBytes, shard.tables().mapBytes() - shard.tables().endBytes());
        }
        return grownBytes > 0
                && Math.min(freeBytes, directory.toFile().getUsableSpace())
                        < Math.min(grownBytes, shards.size() * MIN_FREE_BYTES_PER_SHARD);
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
        shards.forEach(shard -> shard.tables().endBackup());
        shards.clear();
    }
}
