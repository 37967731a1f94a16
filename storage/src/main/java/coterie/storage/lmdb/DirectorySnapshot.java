package coterie.storage.lmdb;

import coterie.storage.core.Engine;
import coterie.storage.core.ShardCopy;
import coterie.storage.core.memtable.ShardSnapshot;
import coterie.storage.core.write.WritePause;
import coterie.storage.lmdb.page.PinnedCommit;
import coterie.storage.lmdb.page.SnapshotHold;
import coterie.storage.lmdb.page.TreeCursor;
import coterie.storage.scan.ShardTable;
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
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A point-in-time snapshot of each shard of a running node, including everything synced before it.
 * It is taken either by {@link #flush}, or by {@link #pause} and {@link #resume}. From then until
 * it is closed, LMDB cannot reuse pages, so its files grow with each write. A single thread takes,
 * reads and closes it.
 */
public final class DirectorySnapshot implements AutoCloseable {

    /** Why a snapshot must close early. */
    public enum Abort {
        /** Writes would be rejected, unless they can reuse the pages that the snapshot holds. */
        DISK_FULL,
        /** A shard has outgrown the memory map that was reserved, and its writes are blocked. */
        MAP_MUST_GROW,
        SHARD_STOPPED
    }

    private final List<LmdbShard> shards = new ArrayList<>();
    private final List<Hold> holds = new CopyOnWriteArrayList<>();

    /**
     * The snapshots that are not written yet, by shard. Each is dropped once it is written, because
     * it may keep two memtables on the heap.
     */
    private final Map<Integer, ShardSnapshot> unwritten = new HashMap<>();

    private final List<WritePause> pauses = new ArrayList<>();

    private final int shardCount;
    private volatile boolean givesWay;

    private volatile boolean isSpaceNeeded;

    private DirectorySnapshot(int shardCount) {
        this.shardCount = shardCount;
    }

    /** Reserves space in the memory maps, which cannot grow while the snapshot is open. */
    static DirectorySnapshot prepare(Path directory, List<LmdbShard> shards) {
        DirectorySnapshot snapshot = new DirectorySnapshot(shards.size());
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
        Hold hold = new Hold(shards.get(holds.size()));
        unwritten.put(holds.size(), snapshot);
        holds.add(hold);
        hold.shard.tables().setBackupHold(hold);
    }

    public int shardCount() {
        return holds.size();
    }

    /** An upper bound on the rows that {@link #writeShard} has yet to write for all shards. */
    public long estimatedRows() {
        long rows = unwritten.values().stream().mapToLong(ShardSnapshot::bufferedRows).sum();
        for (Hold hold : holds) {
            for (ShardTable table : ShardTable.CHECKSUMMED) {
                rows += hold.view.commit().rows(table);
            }
        }
        return rows;
    }

    /**
     * Lets a shard that runs out of space ask for this snapshot to close. The shard's writes wait
     * for that, so the reader must watch {@link #abort}.
     */
    public void giveWayToWrites() {
        givesWay = true;
    }

    /** Why the reader must close this snapshot now, or null. */
    public @Nullable Abort abort() {
        for (Hold hold : holds) {
            // Read this before isSpaceNeeded. A shard that needs space sets that flag and then
            // waits for its view, so in the other order it could be reported as MAP_MUST_GROW.
            boolean hasWaiters = hold.view.hasWaiters();
            if (isSpaceNeeded) {
                return Abort.DISK_FULL;
            }
            if (hasWaiters) {
                return hold.shard.engine().isStopped() ? Abort.SHARD_STOPPED : Abort.MAP_MUST_GROW;
            }
        }
        return null;
    }

    /** The open view of one shard. */
    private final class Hold implements SnapshotHold {
        private final LmdbShard shard;
        private final LmdbView view;
        private final long commitId;
        private volatile long heldBytes;

        private Hold(LmdbShard shard) {
            this.shard = shard;
            this.view = shard.tables().snapshotView();
            view.open();
            this.commitId = view.commit().id();
        }

        @Override
        public void onCommit(PinnedCommit commit, TreeCursor.Residency loader) {
            heldBytes = commit.bytesHeldBy(commitId, loader);
        }

        @Override
        public long heldBytes() {
            return heldBytes;
        }

        @Override
        public int shardCount() {
            return shardCount;
        }

        @Override
        public boolean givesWay() {
            return givesWay;
        }

        @Override
        public boolean abortIfHolding(long bytes) {
            if (!givesWay || holds.stream().mapToLong(Hold::heldBytes).sum() < bytes) {
                return false;
            }
            isSpaceNeeded = true;
            // Wait until the pages are released. The backup's thread holds the view's lock until it
            // has closed the snapshot.

            view.lock();
            view.unlock();
            return true;
        }

        private void release() {
            shard.tables().setBackupHold(null);
            view.close();
        }
    }

    /** Writes one shard's rows to the stream. Call it at most once for each shard. */
    public void writeShard(int shard, OutputStream out) throws IOException {
        ShardCopy.write(
                Objects.requireNonNull(unwritten.remove(shard)), holds.get(shard).view, out);
    }

    @Override
    public void close() {
        var _ = resume();
        holds.forEach(Hold::release);
        holds.clear();
        shards.forEach(shard -> shard.tables().endBackup());
        shards.clear();
    }
}
