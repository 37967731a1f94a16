/**
 * What every HTTP API of a node shares: connections, limits, authentication, metrics and problem
 * documents.
 *
 * <p>Read {@link coterie.http.edge.HttpEdge}, {@link coterie.http.edge.RequestFilter} and {@link
 * coterie.http.edge.HttpExchange}. Nothing here depends on the routes.
 */
@NullMarked
package coterie.http.edge;

import org.jspecify.annotations.NullMarked;
