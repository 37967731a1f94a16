/**
 * Assembles the HTTP API. {@link coterie.http.RouteTable} connects the routes of {@code keys} and
 * {@code admin} to the {@code edge}.
 *
 * <p>Nothing here or in those packages knows how values are replicated or stored, or how a node is
 * assembled.
 */
@NullMarked
package coterie.http;

import org.jspecify.annotations.NullMarked;
