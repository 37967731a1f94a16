/**
 * The production backend of the storage engine: a data directory with an LMDB environment, commit
 * log files and threads for each shard.
 *
 * <p>Start with {@link coterie.storage.lmdb.DataDirectory}, {@link LmdbShard}, {@link ShardThreads}
 * and {@link LmdbTables}. This is the only storage package that uses LMDB, threads, files and the
 * clock. It does not interpret the stored data.
 *
 * <p>On Linux, {@code LockFile} moves LMDB's table of readers into private memory, so LMDB's own
 * tools reject a running shard. The native libraries are locked in memory as far as {@code ulimit
 * -l} allows, so that they do not depend on the disk either.
 */
@NullMarked
package coterie.storage.lmdb;

import org.jspecify.annotations.NullMarked;
