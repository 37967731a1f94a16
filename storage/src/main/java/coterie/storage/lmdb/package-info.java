/**
 * The production backend of the storage engine: a data directory with an LMDB environment, commit
 * log files and threads for each shard.
 *
 * <p>Start with {@link coterie.storage.lmdb.DataDirectory}, {@link LmdbShard}, {@link ShardThreads}
 * and {@link LmdbTables}. This is the only storage package that uses LMDB, threads, files and the
 * clock. It does not interpret the stored data.
 *
 * <p>{@code TreeCursor} asks {@code mincore} before it touches a page. If a point read's page is
 * not in memory, one of up to 32 threads of the {@code Prefetcher} loads it. {@code ReadAhead}
 * begins after four leaves, and requests pages with {@code madvise}, which needs no further threads
 * or buffers. LMDB runs with {@code MDB_NOTLS}, so that readers on any thread can share one
 * transaction, and with {@code MDB_NORDAHEAD}, because keys are hashed.
 *
 * <p>At every start, {@code PageValidator} checks the meta pages, the free list, the saved trees
 * and the first 512 KiB of each table. After an unfinished start, it also checks the pages that the
 * replay changes. After corruption was found, or after three unfinished starts, all pages and rows
 * are checked. The scrub and compaction check the pages that they are about to read.
 *
 * <p>On Linux, {@code LockFile} moves LMDB's table of readers into private memory, so LMDB's own
 * tools reject a running shard. The native libraries are locked in memory as far as
 * {@code ulimit -l} allows, so that they do not depend on the disk either.
 */
@NullMarked
package coterie.storage.lmdb;

import org.jspecify.annotations.NullMarked;
