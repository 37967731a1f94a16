/**
 * The storage engine of one shard: a commit log that is synced once per group of updates, and
 * sorted tables to which the log is flushed.
 *
 * <p>The engine stores its data on a {@link coterie.storage.core.Engine.Disk} (log segments, sorted
 * tables and free space), and runs on a {@link coterie.storage.core.runtime.EngineRuntime}. A node
 * provides files, LMDB and threads. The simulator provides virtual time, and arrays that tear, lose
 * and fail writes.
 *
 * <p>Start with {@link coterie.storage.core.Engine}. {@link coterie.storage.core.write.Writer}
 * takes queued updates, {@link coterie.storage.core.write.Applier} applies them, and {@link
 * coterie.storage.core.write.GroupCommit} syncs them as one log entry. {@link
 * coterie.storage.core.memtable.WriteBuffers} holds them in memory for readers, {@link
 * coterie.storage.core.write.Flusher} flushes them to the tables, and {@link
 * coterie.storage.core.write.CommitLogReplay} replays the log. The package synchronises the state
 * that other threads read, but starts no threads and does not access clocks, files or other nodes
 * directly.
 *
 * <p>{@code Salvage} drops a row that neither the checksums nor the index know, because it may have
 * been purged. If the newest meta page or LMDB's list of tables is destroyed, it begins one
 * transaction earlier. The file then counts as rolled back, unless the log still has the missing
 * entries. Its memory does not grow with the file.
 */
@NullMarked
package coterie.storage.core;

import org.jspecify.annotations.NullMarked;
