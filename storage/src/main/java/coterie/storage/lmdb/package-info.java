/**
 * The production backend of the storage engine: a data directory with an LMDB environment, commit
 * log files and threads for each shard.
 *
 * <p>Start with {@link coterie.storage.lmdb.DataDirectory}, {@link LmdbShard}, {@link ShardThreads}
 * and {@link LmdbTables}. This is the only storage package that uses LMDB, threads, files and the
 * clock. It does not interpret the stored data.
 */
@NullMarked
package coterie.storage.lmdb;

import org.jspecify.annotations.NullMarked;
