package coterie.config;

import coterie.replication.api.ListRequest;
import coterie.ring.Member;
import coterie.ring.Partitioner;
import coterie.security.Secrets;
import coterie.storage.ShardMap;
import java.time.Duration;
import java.util.function.LongFunction;

/**
 * What a setting's value may be. {@link Settings} holds quantities to it, and the manual shows it.
 *
 * @param least of a number, a size in bytes or a time in milliseconds
 * @param most likewise, or {@link Long#MAX_VALUE} where there is no bound
 * @param text the same in words, what is to be typed in backquotes
 */
public record Range(long least, long most, String text) {

    /** No client's request may take longer than 60 s, and a connection is silent meanwhile. */
    private static final Duration LEAST_IDLE = Duration.ofSeconds(61);

    private static final Duration SECOND = Duration.ofSeconds(1);

    /** The range of a setting. */
    public static Range of(Setting setting) {
        return switch (setting) {
            case ID, REPLACE -> words("1 to 32 of `a-z`, `0-9`, `-`");
            case DATA -> words("a directory");
            case HTTP, PEER, JOIN, ADVERTISE_HTTP, ADVERTISE_PEER -> words("`HOST:PORT`");
            case CLUSTER -> words("`ID=HOST:PORT,…`");
            case ZONE -> words("1 to " + Member.MAX_ZONE_LENGTH + " characters");
            case STANDBY,
                    HINTS_ENABLED,
                    ANTI_ENTROPY_ENABLED,
                    LOCAL_HOSTS,
                    INSECURE,
                    UPGRADE_HOLD ->
                    words("`true` or `false`");
            case PARTITIONS ->
                    new Range(
                            1,
                            Partitioner.MAX_PARTITIONS,
                            "a power of two from 1 to " + Partitioner.MAX_PARTITIONS);
            case STORAGE_DURABILITY -> words("`sync` or `async`");
            case STORAGE_SYNC_INTERVAL -> times(Duration.ofMillis(1));
            case STORAGE_SHARDS -> numbers(1, ShardMap.MAX_SHARDS);
            case STORAGE_RESERVE -> sizes(0, 1L << 40);
            case LIMITS_VALUE_BYTES -> sizes(1, 64L << 20);
            case LIMITS_SIBLINGS -> numbers(1, 10_000);
            case IDLE_TIMEOUT -> times(LEAST_IDLE, Duration.ofHours(24));
            case SLOW_TIMEOUT -> times(SECOND, Duration.ofHours(1));
            case LIMITS_CONNECTIONS, LIMITS_REQUESTS -> numbers(1, 1_000_000);
            case LIMITS_BYTES -> new Range(1 << 20, Long.MAX_VALUE, "`auto`, or at least `1MiB`");
            case LIMITS_CLIENT_PERCENT -> numbers(1, 100);
            case LIMITS_LISTING_KEYS -> numbers(1, ListRequest.MAX_LIMIT);
            case TLS_CERT, TLS_KEY, TLS_CA, TLS_HTTP_CERT, TLS_HTTP_KEY, TLS_CLIENT_CA ->
                    words("a PEM file");
            case TLS_MIN_VERSION -> words("`1.3` or `1.2`");
            case SECRET_FILE, ROOT_TOKEN_FILE ->
                    words("a file of " + Secrets.LEAST_LENGTH + " or more characters");
            case ROLLOUT -> words("`accept`, `prefer` or `require`");
            case LOG_LEVEL -> words("`error`, `warn`, `info` or `debug`");
            case LOG_FORMAT -> words("`text` or `json`");
            case LOG_AUDIT_FILE -> words("a file");
            case TRACES_ENDPOINT -> words("a URL");
            case TRACES_PERCENT -> numbers(0, 100);
            case PROBE_INTERVAL -> times(Duration.ofMillis(10));
            case HINTS_MAX_AGE, ANTI_ENTROPY_INTERVAL, RING_LEASE -> times(SECOND);
            case HINTS_MAX_BYTES -> sizes(1, Long.MAX_VALUE);
            case TOMBSTONES_MIN_AGE ->
                    new Range(SECOND.toMillis(), Long.MAX_VALUE, "above `hints.max-age`");
            case CONSENSUS_VOTERS, STRONG_COPIES -> new Range(3, 7, "3, 5 or 7");
            case BACKGROUND_BUDGET ->
                    new Range(1, Long.MAX_VALUE, "`auto`, or at least `1B` per second");
        };
    }

    /** The words as a message has them. */
    String plain() {
        return text.replace("`", "");
    }

    /** Of a value that is no quantity. */
    private static Range words(String text) {
        return new Range(0, 0, text);
    }

    private static Range numbers(int least, int most) {
        return new Range(least, most, least + " to " + most);
    }

    private static Range sizes(long leastBytes, long mostBytes) {
        return new Range(
                leastBytes, mostBytes, between(leastBytes, mostBytes, Quantities::sizeText));
    }

    private static Range times(Duration least) {
        return times(least, Duration.ofMillis(Long.MAX_VALUE));
    }

    private static Range times(Duration least, Duration most) {
        return new Range(
                least.toMillis(),
                most.toMillis(),
                between(least.toMillis(), most.toMillis(), Quantities::timeText));
    }

    private static String between(long least, long most, LongFunction<String> text) {
        String lower = "`" + text.apply(least) + "`";
        return most == Long.MAX_VALUE
                ? "at least " + lower
                : lower + " to `" + text.apply(most) + "`";
    }
}
