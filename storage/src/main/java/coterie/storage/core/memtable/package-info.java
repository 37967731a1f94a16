/**
 * The writes that are in the commit log but not yet in the tables, and the cursors that merge the
 * two. Start with {@code Memtable} and {@code WriteBuffers}.
 */
@NullMarked
package coterie.storage.core.memtable;

import org.jspecify.annotations.NullMarked;
