/**
 * The front end, or edge, that all HTTP APIs of a node share: connections, limits, authentication,
 * metrics and problem documents.
 *
 * <p>Start with {@link coterie.http.edge.HttpEdge}, {@link coterie.http.edge.RequestFilter} and
 * {@link coterie.http.edge.HttpExchange}. Nothing here depends on the routes.
 */
@NullMarked
package coterie.http.edge;

import org.jspecify.annotations.NullMarked;
