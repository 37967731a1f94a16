package coterie.storage.lmdb;

import coterie.storage.CompactionStatus;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Compacts a node's shards one at a time, on a thread of its own. Thread-safe. */
public final class Compactor {

    private static final System.Logger LOG = System.getLogger(Compactor.class.getName());
    private static final long MIN_PAUSE_NANOS = 1_000_000;

    private final List<LmdbShard> shards;
    private volatile CompactionStatus status = CompactionStatus.NONE;

    Compactor(List<LmdbShard> shards) {
        this.shards = shards;
    }

    public CompactionStatus status() {
        return status;
    }

    /** Starts a compaction, unless one is running. */
    public synchronized void start() {
        if (!status.running()) {
            status = new CompactionStatus(true, 0, shards.size(), 0, 0, null);
            Thread.ofPlatform().daemon().name("compaction").start(this::run);
        }
    }

    private void run() {
        String failure = null;
        try {
            for (LmdbShard shard : shards) {
                compact(shard);
            }
        } catch (IOException | RuntimeException e) {
            failure = String.valueOf(e.getMessage());
            LOG.log(System.Logger.Level.WARNING, "the compaction has failed: " + failure);
        }
        status =
                new CompactionStatus(
                        false,
                        status.shardsDone(),
                        shards.size(),
                        0,
                        status.reclaimedBytes(),
                        failure);
    }

    private void compact(LmdbShard shard) throws IOException {
        CompactionStatus initialStatus = status;
        long bytesBefore = shard.tables().endBytes();
        Compaction compaction = shard.startCompaction();
        long stepStartNanos = System.nanoTime();
        while (!compaction.step()) {
            status =
                    new CompactionStatus(
                            true,
                            initialStatus.shardsDone(),
                            shards.size(),
                            compaction.copiedBytes(),
                            initialStatus.reclaimedBytes(),
                            null);
            // Pauses for as long as the step took,
            // which leaves half of the time to the shard's commits.
            LockSupport.parkNanos(Math.max(MIN_PAUSE_NANOS, System.nanoTime() - stepStartNanos));
            stepStartNanos = System.nanoTime();
        }
        long reclaimed = Math.max(0, bytesBefore - shard.tables().endBytes());
        status =
                new CompactionStatus(
                        true,
                        initialStatus.shardsDone() + 1,
                        shards.size(),
                        0,
                        initialStatus.reclaimedBytes() + reclaimed,
                        null);
    }
}
