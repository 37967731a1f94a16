package coterie.config;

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
        Duration idleTimeout) {

    static ClientLimits read(SettingValues values, int valueBytes) {
        long auto = Math.max(4L * valueBytes, Runtime.getRuntime().maxMemory() / 4);
        return new ClientLimits(
                values.number(Setting.LIMITS_CONNECTIONS),
                values.number(Setting.LIMITS_REQUESTS),
                values.bytesOrAuto(Setting.LIMITS_BYTES).orElse(auto),
                values.number(Setting.LIMITS_CLIENT_PERCENT),
                values.number(Setting.LIMITS_LISTING_KEYS),
                values.time(Setting.SLOW_TIMEOUT),
                values.time(Setting.IDLE_TIMEOUT));
    }
}
