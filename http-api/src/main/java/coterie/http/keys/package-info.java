/**
 * The routes of ordinary keys, strong keys, transactions and locks.
 *
 * <p>Read {@link coterie.http.keys.KeyRoutes}, {@link coterie.http.keys.RequestHeaders} and {@link
 * coterie.http.keys.ReadResponseWriter}. Nothing here depends on the admin routes.
 */
@NullMarked
package coterie.http.keys;

import org.jspecify.annotations.NullMarked;
