/**
 * Reads LMDB's pages without LMDB, to validate them and to learn whether a read would wait for the
 * disk. Start with {@code LmdbPage} and {@code TreeCursor}.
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
 */
@NullMarked
package coterie.storage.lmdb.page;

import org.jspecify.annotations.NullMarked;
