package coterie.http.edge;

import java.time.Duration;

/**
 * How much of a node its clients may take.
 *
 * @param bytes in flight, of heads, bodies, records and answers each
 * @param clientPercent of connections, requests and bytes that one address may take
 * @param slowTimeout for a request's head, and for each piece of its body
 * @param idleTimeout after which a silent connection is closed; longer than any request may take
 */
public record ClientLimits(
        int connections,
        int requests,
        long bytes,
        int clientPercent,
        int listingKeys,
        Duration slowTimeout,
        Duration idleTimeout) {}
