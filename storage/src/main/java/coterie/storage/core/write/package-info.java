/**
 * Applies updates, commits them to the log in groups, and flushes them to the tables. Start with
 * {@code Writer}.
 *
 * <p>A transaction of the {@code Flusher} takes no more rows after 250 ms, so that a writer that
 * waits for the flush waits only briefly. Short transactions also reuse the pages that earlier ones
 * have freed.
 */
@NullMarked
package coterie.storage.core.write;

import org.jspecify.annotations.NullMarked;
