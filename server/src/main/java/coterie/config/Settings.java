package coterie.config;

import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.settings.RingSettings;
import coterie.http.edge.ClientLimits;
import coterie.http.edge.TrustedProxies;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.update.SiblingLimits;
import coterie.telemetry.TelemetrySettings;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * All settings of a node other than its {@code NodeIdentity}. Immutable; every value is within its
 * range.
 *
 * @param partitions the number of partitions, used when the cluster is bootstrapped
 * @param probeInterval the time between two probes of a member
 * @param tombstonesMinAge the age at which a tombstone may be purged; greater than {@link
 *     Hints#maxAge}
 * @param ringLease how long an isolated member may serve strict requests
 * @param voters the number of voters in the metadata log: 3, 5 or 7
 * @param strongReplicaCount the number of replicas of a strong key, unless the cluster metadata
 *     already has one
 * @param backgroundBytesPerSecond the rate limit of repair and transfers, or empty to adapt it to
 *     the load
 */
public record Settings(
        int partitions,
        Storage storage,
        Limits limits,
        ClientLimits clients,
        Duration probeInterval,
        Hints hints,
        AntiEntropy antiEntropy,
        Duration tombstonesMinAge,
        Duration ringLease,
        int voters,
        int strongReplicaCount,
        OptionalLong backgroundBytesPerSecond,
        int readCheckPercent,
        SecuritySettings security,
        TelemetrySettings telemetry,
        boolean echoesTableOptions,
        boolean defersUpgradeFinalization) {

    private static final long SIBLINGS_TO_VALUE_SIZE_LIMIT_RATIO = 10;
    private static final int MAX_METERED_BUCKETS = 100;
    private static final Pattern TABLE_NAME = Pattern.compile("[A-Za-z0-9._-]{3,255}");

    /** When an acknowledged write becomes durable. */
    public enum Durability {
        /** Before it is acknowledged. */
        SYNC,
        /** Within the sync interval after it is acknowledged. */
        ASYNC
    }

    /**
     * The storage settings.
     *
     * @param syncInterval the time between two syncs with {@link Durability#ASYNC}
     * @param shards the number of shards of a new data directory, or empty for the default
     * @param reserveBytes the space reserved for deletes, per shard
     */
    public record Storage(
            Durability durability, Duration syncInterval, OptionalInt shards, long reserveBytes) {

        /** One shard, with its share of the HTTP work, occupies about this many cores. */
        private static final int CORES_PER_SHARD = 4;

        /**
         * Caps the default, because a container can see all cores of its host, and each shard costs
         * threads, memory and disk space.
         */
        private static final int MAX_DEFAULT_SHARDS = 16;

        /** More shards than necessary only split the batches; see docs/decisions.md. */
        public static int defaultShards(int cores) {
            return Math.min(Math.ceilDiv(cores, CORES_PER_SHARD), MAX_DEFAULT_SHARDS);
        }

        /** One for each core, unless the shards could not keep that many busy. */
        public static int eventLoops(int cores, int shardCount) {
            return Math.clamp(cores, 1, CORES_PER_SHARD * shardCount);
        }

        /**
         * The number of shards for a new data directory, given the cores available for event loops.
         */
        public int shardsFor(int cores) {
            return shards.orElse(defaultShards(cores));
        }

        /** Says why a data directory should have another number of shards, if it should. */
        public Optional<String> shardAdvice(NodeId node, int cores, int shardCount) {
            int wanted = shardsFor(cores);
            String reason;
            if (shards.isPresent() && shardCount != wanted) {
                reason = "storage.shards is " + wanted + ", which applies only to a new one";
            } else if (shardCount > 2 * wanted) {
                reason = wanted + " would suit its machine, and need fewer syncs";
            } else if (2 * shardCount < wanted) {
                reason = "it needs " + wanted + " to use all cores";
            } else {
                return Optional.empty();
            }
            return Optional.of(
                    ("%s has a data directory with %s %s, but %s. See \"Change the shards\" in"
                                    + " docs/sizing.md, or set storage.shards to %2$s.")
                            .formatted(
                                    node,
                                    shardCount,
                                    shardCount == 1 ? "shard" : "shards",
                                    reason));
        }
    }

    /**
     * The limits on what a client may store.
     *
     * @param valueBytes the maximum size of a value
     * @param siblings the maximum number of siblings of a key
     */
    public record Limits(int valueBytes, int siblings) {}

    /** The settings of hinted handoff. {@code maxBytes} applies to each target. */
    public record Hints(boolean enabled, Duration maxAge, long maxBytes) {}

    /**
     * The settings of anti-entropy repair. {@code interval} is the time from one round to the next.
     */
    public record AntiEntropy(boolean enabled, Duration interval) {}

    /** Converts to the replication settings of a node with this number of shards. */
    public NodeSettings toNodeSettings(int shards) {
        return new NodeSettings(
                new SiblingLimits(
                        limits.siblings(),
                        SIBLINGS_TO_VALUE_SIZE_LIMIT_RATIO * limits.valueBytes()),
                probeInterval.toNanos(),
                NodeSettings.DEFAULT.maxRequestsInFlight(),
                clients.bytes(),
                new HintSettings(hints.enabled(), hints.maxAge().toMillis()),
                new RepairSettings(
                        antiEntropy.enabled(),
                        antiEntropy.interval().toMillis(),
                        tombstonesMinAge.toMillis()),
                backgroundBytesPerSecond.isEmpty()
                        ? 0
                        : Math.max(1, backgroundBytesPerSecond.getAsLong() / shards),
                new RingSettings(ringLease.toNanos(), voters),
                readCheckPercent);
    }

    /** All defaults. */
    public static Settings defaults() {
        return from(new SettingSources());
    }

    /**
     * Parses and validates the settings.
     *
     * @throws InvalidSettingException listing every invalid setting
     */
    public static Settings from(SettingSources sources) {
        Settings settings = read(new SettingValues(sources));
        sources.throwIfInvalid();
        return settings;
    }

    static Settings read(SettingValues values) {
        Hints hints =
                new Hints(
                        values.isTrue(Setting.HINTS_ENABLED),
                        values.duration(Setting.HINTS_MAX_AGE),
                        values.bytes(Setting.HINTS_MAX_BYTES));
        Duration tombstonesMinAge = values.duration(Setting.TOMBSTONES_MIN_AGE);
        if (tombstonesMinAge.compareTo(hints.maxAge()) <= 0) {
            values.reject(
                    Setting.TOMBSTONES_MIN_AGE,
                    "must be above hints.max-age, which is "
                            + values.sources().text(Setting.HINTS_MAX_AGE));
        }
        int valueBytes = (int) values.bytes(Setting.LIMITS_VALUE_BYTES);
        return new Settings(
                values.number(Setting.PARTITIONS),
                storage(values),
                new Limits(valueBytes, values.number(Setting.LIMITS_SIBLINGS)),
                clients(values, valueBytes),
                values.duration(Setting.PROBE_INTERVAL),
                hints,
                new AntiEntropy(
                        values.isTrue(Setting.ANTI_ENTROPY_ENABLED),
                        values.duration(Setting.ANTI_ENTROPY_INTERVAL)),
                tombstonesMinAge,
                values.duration(Setting.RING_LEASE),
                values.number(Setting.CONSENSUS_VOTERS),
                values.number(Setting.STRONG_COPIES),
                values.bytesOrAuto(Setting.BACKGROUND_BUDGET),
                values.number(Setting.READS_CHECK_PERCENT),
                SecuritySettings.read(values),
                telemetry(values),
                values.isTrue(Setting.DYNAMODB_ECHO_OPTIONS),
                values.isTrue(Setting.UPGRADE_HOLD));
    }

    private static Storage storage(SettingValues values) {
        return new Storage(
                values.choice(Setting.STORAGE_DURABILITY).equals("sync")
                        ? Durability.SYNC
                        : Durability.ASYNC,
                values.duration(Setting.STORAGE_SYNC_INTERVAL),
                values.sources().has(Setting.STORAGE_SHARDS)
                        ? OptionalInt.of(values.number(Setting.STORAGE_SHARDS))
                        : OptionalInt.empty(),
                values.bytes(Setting.STORAGE_RESERVE));
    }

    private static ClientLimits clients(SettingValues values, int valueBytes) {
        long defaultByteLimit = Math.max(4L * valueBytes, Runtime.getRuntime().maxMemory() / 6);
        return new ClientLimits(
                values.number(Setting.LIMITS_CONNECTIONS),
                values.number(Setting.LIMITS_REQUESTS),
                values.number(Setting.LIMITS_WATCHERS),
                values.bytesOrAuto(Setting.LIMITS_BYTES).orElse(defaultByteLimit),
                values.number(Setting.LIMITS_CLIENT_PERCENT),
                values.number(Setting.LIMITS_LISTING_KEYS),
                values.duration(Setting.SLOW_TIMEOUT),
                values.duration(Setting.IDLE_TIMEOUT),
                trustedProxies(values));
    }

    private static TrustedProxies trustedProxies(SettingValues values) {
        String list = values.sources().text(Setting.TRUSTED_PROXIES);
        try {
            return list == null ? TrustedProxies.NONE : TrustedProxies.parse(list);
        } catch (IllegalArgumentException e) {
            values.reject(Setting.TRUSTED_PROXIES, String.valueOf(e.getMessage()));
            return TrustedProxies.NONE;
        }
    }

    private static TelemetrySettings telemetry(SettingValues values) {
        String traces = values.sources().text(Setting.TRACES_ENDPOINT);
        if (traces != null && !isUrl(traces)) {
            values.reject(
                    Setting.TRACES_ENDPOINT,
                    "is not an http:// or https:// URL with a host, port and path");
        }
        return new TelemetrySettings(
                values.choice(Setting.LOG_LEVEL),
                values.choice(Setting.LOG_FORMAT).equals("json"),
                values.path(Setting.LOG_AUDIT_FILE),
                traces,
                values.number(Setting.TRACES_PERCENT),
                values.sources().has(Setting.TRACES_PERCENT),
                meteredBuckets(values));
    }

    private static List<String> meteredBuckets(SettingValues values) {
        String list =
                Objects.requireNonNullElse(values.sources().text(Setting.METRICS_BUCKETS), "");
        List<String> names =
                Stream.of(list.split(",", -1))
                        .map(String::strip)
                        .filter(name -> !name.isEmpty())
                        .distinct()
                        .toList();
        if (names.size() > MAX_METERED_BUCKETS) {
            values.reject(
                    Setting.METRICS_BUCKETS,
                    "has " + names.size() + " names, but the limit is " + MAX_METERED_BUCKETS);
        }
        for (String name : names) {
            if (!Key.isClientBucket(name) && !TABLE_NAME.matcher(name).matches()) {
                values.reject(
                        Setting.METRICS_BUCKETS,
                        "contains '" + name + "', which is no name of a bucket or a table");
            }
        }
        return names;
    }

    private static boolean isUrl(String text) {
        try {
            return text.matches("https?://.*") && new URI(text).getHost() != null;
        } catch (URISyntaxException _) {
            return false;
        }
    }
}
