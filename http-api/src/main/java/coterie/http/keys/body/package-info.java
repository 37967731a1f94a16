/**
 * Parses the bodies of requests for keys, and renders values, maps and events as JSON.
 *
 * <p>{@code RestoreBody} gives the counters of a map a request id that depends only on the map, so
 * that they count once even if two replicas coordinate the same restore.
 */
@NullMarked
package coterie.http.keys.body;

import org.jspecify.annotations.NullMarked;
