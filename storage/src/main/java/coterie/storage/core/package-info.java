/**
 * The storage engine of one shard: a commit log that is synced once per group of updates, and
 * sorted tables to which the log is flushed.
 *
 * <p>The engine stores its data on a {@link coterie.storage.core.Engine.Disk} (log segments, sorted
 * tables and free space), and runs on a {@link coterie.storage.core.EngineRuntime}. A node provides
 * files, LMDB and threads. The simulator provides virtual time, and arrays that tear, lose and fail
 * writes.
 *
 * <p>Start with {@link coterie.storage.core.Engine}. {@link coterie.storage.core.Writer} takes
 * queued updates, {@link Applier} applies them, and {@link GroupCommit} syncs them as one log
 * entry. {@link WriteBuffers} holds them in memory for readers, {@link Flusher} flushes them to the
 * tables, and {@link CommitLogReplay} replays the log. The package synchronises the state that
 * other threads read, but starts no threads and does not access clocks, files or other nodes
 * directly.
 *
 * <p>A transaction of the {@code Flusher} takes no more rows after 250 ms, so that a writer that
 * waits for the flush waits only briefly. Short transactions also reuse the pages that earlier ones
 * have freed.
 *
 * <p>{@code RowChecksums} groups the checksums in blocks of up to 64 consecutive keys, and each
 * flush updates a row and its block in one transaction. A listed key without a row has vanished,
 * and a row without a listed key was never stored. {@code ChecksumCache} holds up to 8 MiB of
 * recently used checksums for each shard.
 *
 * <p>{@code Salvage} drops a row that neither the checksums nor the index know, because it may have
 * been purged. If the newest meta page or LMDB's list of tables is destroyed, it begins one
 * transaction earlier. The file then counts as rolled back, unless the log still has the missing
 * entries. Its memory does not grow with the file.
 *
 * <p>{@code DecodedMapCache} takes an eighth of {@code limits.bytes}, divided among the shards.
 * When {@code DeletedRunCache} is full, it drops the shortest runs and merges the blocks of the
 * others. A key that a transaction holds is never part of a run.
 */
@NullMarked
package coterie.storage.core;

import org.jspecify.annotations.NullMarked;
