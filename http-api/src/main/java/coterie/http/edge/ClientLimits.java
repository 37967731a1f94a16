package coterie.http.edge;

import java.time.Duration;

/**
 * The limits on the resources that clients may use on a node.
 *
 * @param watchers the requests that wait for a change, which do not count towards {@code requests}
 * @param bytes the bytes in flight; headers, bodies, records and responses each have this limit
 * @param clientPercent the percentage of connections, requests and bytes that one address may use
 * @param slowTimeout the timeout for a request's headers, and for each chunk of its body
 * @param idleTimeout the time after which an idle connection is closed; longer than any request may
 *     take
 */
public record ClientLimits(
        int connections,
        int requests,
        int watchers,
        long bytes,
        int clientPercent,
        int listingKeys,
        Duration slowTimeout,
        Duration idleTimeout,
        TrustedProxies trustedProxies) {}
