/**
 * The routes of ordinary keys, strong keys, transactions and locks.
 *
 * <p>Read {@link coterie.http.keys.KeyRoutes}, {@link coterie.http.keys.RequestHeaders} and {@link
 * coterie.http.keys.ReadResponseWriter}. Nothing here depends on the admin routes.
 *
 * <p>When one change wakes many watches, {@code WatchReads} lets up to 64 of them share a read. No
 * watch joins a read in flight, whose result could be stale for it. These reads have their own
 * queue, which alternates with that of other requests.
 */
@NullMarked
package coterie.http.keys;

import org.jspecify.annotations.NullMarked;
