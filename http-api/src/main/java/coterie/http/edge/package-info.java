/**
 * The front end, or edge, that all HTTP APIs of a node share: connections, limits, authentication,
 * metrics and problem documents.
 *
 * <p>Start with {@link coterie.http.edge.HttpEdge}, {@link coterie.http.edge.RequestFilter} and
 * {@link coterie.http.edge.HttpExchange}. Nothing here depends on the routes.
 *
 * <p>{@code BodyFraming} drains a rejected body for up to 10 s or 256 MiB, so that the client can
 * read the error.
 *
 * <p>While the quota for buffered headers is exhausted, {@code HeaderMemoryLimiter} closes any
 * connection with more than 2 KiB of an incomplete TLS handshake or frame.
 */
@NullMarked
package coterie.http.edge;

import org.jspecify.annotations.NullMarked;
