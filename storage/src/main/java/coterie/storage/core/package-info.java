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
 */
@NullMarked
package coterie.storage.core;

import org.jspecify.annotations.NullMarked;
