package coterie.config;

import coterie.cluster.api.ListRequest;
import coterie.ring.Member;
import coterie.ring.Partitioner;
import coterie.storage.ShardMap;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * All settings, each with its name in files and flags, its default, its range and its description.
 */
public enum Setting {
    ID("id", Topic.NODE, Range.NODE_ID, "the id of this node: 1 to 32 of a-z, 0-9 and -"),
    DATA("data", Topic.NODE, Range.describedAs("a directory"), "the data directory of this node"),
    HTTP(
            "http",
            Topic.NODE,
            Range.ADDRESS.withDefault("127.0.0.1:8101"),
            "the HOST:PORT for clients; port 0 picks a free port"),
    PEER(
            "peer",
            Topic.NODE,
            Range.ADDRESS,
            "the HOST:PORT for other nodes (default: this node's address in cluster)"),
    CLUSTER(
            "cluster",
            Topic.MEMBERSHIP,
            Range.describedAs("`ID=HOST:PORT,…`"),
            "the peer addresses of all initial members: n1=HOST:PORT,n2=HOST:PORT,…"),
    JOIN(
            "join",
            Topic.MEMBERSHIP,
            Range.ADDRESS,
            "the peer address of any member of a running cluster to join"),
    STANDBY(
            "standby",
            Topic.MEMBERSHIP,
            Range.BOOLEAN_DEFAULT_FALSE,
            "whether to join without partitions"),
    REPLACE(
            "replace",
            Topic.MEMBERSHIP,
            Range.NODE_ID,
            "the id of the member whose partitions this node takes over when it joins"),
    READMIT(
            "readmit",
            Topic.MEMBERSHIP,
            Range.describedAs("16 hexadecimal digits"),
            "the id of this data directory, so that it may return although another has taken its place"),
    ACCEPT_OLD_COPY(
            "accept-old-copy",
            Topic.MEMBERSHIP,
            Range.describedAs("16 hexadecimal digits"),
            "the id that the refusal of an old copy names, so that it serves although deleted keys can return"),
    REGION(
            "region",
            Topic.MEMBERSHIP,
            Range.describedAs(Member.REGION_NAME_RULE),
            "the data centre that this node joins; required if the cluster has any but home"),
    ZONE(
            "zone",
            Topic.NODE,
            Range.describedAs("1 to " + Member.MAX_ZONE_LENGTH + " characters")
                    .withDefault("default"),
            "the rack or site of this node; replicas are spread across zones"),
    ADVERTISE_HTTP(
            "advertise-http",
            Topic.NODE,
            Range.ADDRESS,
            "the HOST:PORT to announce instead of http"),
    ADVERTISE_PEER(
            "advertise-peer",
            Topic.NODE,
            Range.ADDRESS,
            "the HOST:PORT to announce instead of peer"),
    PARTITIONS(
            "partitions",
            Topic.MEMBERSHIP,
            Range.powersOfTwo(Partitioner.MAX_PARTITIONS).withDefault("64"),
            "the number of partitions: a power of two up to 4096, fixed at bootstrap"),
    STORAGE_DURABILITY(
            "storage.durability",
            Topic.STORAGE,
            Range.oneOf("sync", "async").withDefault("sync"),
            "sync: writes are on disk before they are acknowledged; async: within"
                    + " storage.sync-interval"),
    STORAGE_SYNC_INTERVAL(
            "storage.sync-interval",
            Topic.STORAGE,
            Range.durations("1ms").withDefault("200ms"),
            "the time between syncs when storage.durability is async"),
    STORAGE_SHARDS(
            "storage.shards",
            Topic.STORAGE,
            Range.numbers(1, ShardMap.MAX_SHARDS),
            "the number of storage shards, fixed when the data directory is created (default: about"
                    + " a quarter of the cores, from 1 to 16)"),
    STORAGE_RESERVE(
            "storage.reserve",
            Topic.STORAGE,
            Range.sizes("0", "1TiB").withDefault("16MiB"),
            "the disk space that each shard reserves, so that deletes work when the disk is full"),
    LIMITS_VALUE_BYTES(
            "limits.value-bytes",
            Topic.LIMITS,
            Range.sizes("1B", "64MiB").withDefault("1MiB"),
            "the maximum size of a value, up to 64MiB"),
    LIMITS_SIBLINGS(
            "limits.siblings",
            Topic.LIMITS,
            Range.numbers(1, 10_000).withDefault("100"),
            "the maximum number of siblings of a key"),
    IDLE_TIMEOUT(
            "connections.idle-timeout",
            Topic.LIMITS,
            // Above 60 s, because a request may take
            // that long without any traffic on its connection.
            Range.durations("61s", "1d").withDefault("2m"),
            "how long a client connection may be idle before it is closed, from 61s to 24h"),
    SLOW_TIMEOUT(
            "connections.slow-timeout",
            Topic.LIMITS,
            Range.durations("1s", "1h").withDefault("30s"),
            "the timeout for a request's headers, and for each 4 KiB of its body"),
    LIMITS_CONNECTIONS(
            "limits.connections",
            Topic.LIMITS,
            Range.numbers(1, 1_000_000).withDefault("16384"),
            "the maximum number of client connections"),
    LIMITS_REQUESTS(
            "limits.requests",
            Topic.LIMITS,
            Range.numbers(1, 1_000_000).withDefault("16384"),
            "the maximum number of requests in flight"),
    LIMITS_WATCHERS(
            "limits.watchers",
            Topic.LIMITS,
            Range.numbers(1, 1_000_000).withDefault("10000"),
            "the maximum number of requests that wait for a change"),
    LIMITS_BYTES(
            "limits.bytes",
            Topic.LIMITS,
            Range.atLeast(1 << 20, "`auto`, or at least `1MiB`").withDefault("auto"),
            "the maximum bytes in flight for each use, such as bodies or responses, which share"
                    + " twice that; auto is a sixth of the heap"),
    LIMITS_CLIENT_PERCENT(
            "limits.client-percent",
            Topic.LIMITS,
            Range.numbers(1, 100).withDefault("75"),
            "the percentage of the connection, request and byte limits that one client address may"
                    + " use"),
    LIMITS_LISTING_KEYS(
            "limits.listing-keys",
            Topic.LIMITS,
            Range.numbers(1, ListRequest.MAX_LIMIT).withDefault("10000"),
            "the maximum number of keys in a page of a listing"),
    PROBE_INTERVAL(
            "failure-detector.probe-interval",
            Topic.FAILURES,
            Range.durations("10ms").withDefault("1s"),
            "the time between failure detector probes"),
    HINTS_ENABLED(
            "hints.enabled",
            Topic.REPAIR,
            Range.BOOLEAN_DEFAULT_TRUE,
            "whether to use hinted handoff for writes to unreachable members"),
    HINTS_MAX_AGE(
            "hints.max-age",
            Topic.REPAIR,
            Range.durations("1s").withDefault("3h"),
            "how long to keep a hint that did not count towards W"),
    HINTS_MAX_BYTES(
            "hints.max-bytes",
            Topic.REPAIR,
            Range.atLeast(1, "at least `1B`").withDefault("1GiB"),
            "the maximum size of the hints for one member"),
    ANTI_ENTROPY_ENABLED(
            "anti-entropy.enabled",
            Topic.REPAIR,
            Range.BOOLEAN_DEFAULT_TRUE,
            "whether to run periodic anti-entropy repair"),
    ANTI_ENTROPY_INTERVAL(
            "anti-entropy.interval",
            Topic.REPAIR,
            Range.durations("1s").withDefault("10m"),
            "the time between the starts of two anti-entropy rounds"),
    TOMBSTONES_MIN_AGE(
            "tombstones.min-age",
            Topic.REPAIR,
            Range.atLeast(1_000, "above `hints.max-age`").withDefault("4h"),
            "the minimum age at which a tombstone is purged; must exceed hints.max-age"),
    RING_LEASE(
            "ring.lease",
            Topic.FAILURES,
            Range.durations("1s").withDefault("10s"),
            "how long an isolated member continues to serve strict requests; "
                    + "the value of the metadata leader applies to the whole cluster"),
    CONSENSUS_VOTERS(
            "consensus.voters",
            Topic.MEMBERSHIP,
            Range.PAXOS_GROUP_SIZE.withDefault("5"),
            "the maximum number of members that vote in the metadata log: 3, 5 or 7"),
    STRONG_COPIES(
            "strong.copies",
            Topic.MEMBERSHIP,
            Range.PAXOS_GROUP_SIZE.withDefault("3"),
            "the number of replicas of each strong key: 3, 5 or 7, fixed at a new cluster's"
                    + " first start"),
    BACKGROUND_BUDGET(
            "background.budget",
            Topic.REPAIR,
            Range.atLeast(1, "`auto`, or at least `1B` per second").withDefault("auto"),
            "bytes per second for repair; auto uses the capacity that clients leave"),
    TLS_CERT(
            "tls.cert",
            Topic.SECURITY,
            Range.PEM_FILE,
            "this node's certificate chain; enables HTTPS, and mutual TLS between nodes"),
    TLS_KEY("tls.key", Topic.SECURITY, Range.PEM_FILE, "the private key of that certificate"),
    TLS_CA(
            "tls.ca",
            Topic.SECURITY,
            Range.PEM_FILE,
            "the CAs that sign this cluster's nodes and nothing else"),
    TLS_HTTP_CERT(
            "tls.http-cert",
            Topic.SECURITY,
            Range.PEM_FILE,
            "a separate certificate chain for the client port (default: tls.cert)"),
    TLS_HTTP_KEY(
            "tls.http-key", Topic.SECURITY, Range.PEM_FILE, "the private key of tls.http-cert"),
    TLS_CLIENT_CA(
            "tls.client-ca",
            Topic.SECURITY,
            Range.PEM_FILE,
            "the CAs that sign client certificates"),
    TLS_MIN_VERSION(
            "tls.min-version",
            Topic.SECURITY,
            Range.oneOf("1.3", "1.2").withDefault("1.3"),
            "the minimum TLS version"),
    SECRET_FILE(
            "secret-file",
            Topic.SECURITY,
            Range.SECRET_FILE,
            "the shared secret that authenticates nodes without TLS; additional lines are also"
                    + " accepted"),
    ROLLOUT(
            "rollout",
            Topic.SECURITY,
            Range.oneOf("accept", "prefer", "require").withDefault("require"),
            "the stage of enabling TLS or a secret in a running cluster: accept, then prefer, then"
                    + " require"),
    ROOT_TOKEN_FILE(
            "root-token-file",
            Topic.SECURITY,
            Range.SECRET_FILE,
            "an access token with the admin role on this node; with it, the node always requires"
                    + " authentication"),
    DYNAMODB_KEY_FILE(
            "dynamodb.key-file",
            Topic.SECURITY,
            Range.SECRET_FILE,
            "the secret from which DynamoDB access keys are derived; the same on all nodes"),
    HOST_NAMES(
            "connections.host-names",
            Topic.SECURITY,
            Range.describedAs("`NAME,…` or `*`"),
            "further DNS names under which clients without an access token reach this node"),
    LOCAL_HOSTS(
            "connections.local-hosts-only",
            Topic.SECURITY,
            Range.BOOLEAN_DEFAULT_FALSE,
            "whether to reject unknown names in the Host header even with an access token, TLS or"
                    + " a trusted proxy"),
    TRUSTED_PROXIES(
            "connections.trusted-proxies",
            Topic.SECURITY,
            Range.describedAs("`ADDRESS[/BITS],…`"),
            "the IP addresses or networks of proxies whose X-Forwarded-For identifies the client"),
    INSECURE(
            "insecure",
            Topic.SECURITY,
            Range.BOOLEAN_DEFAULT_FALSE,
            "whether to listen beyond loopback without a root token, or with neither TLS nor a secret"),
    LOG_LEVEL(
            "log.level",
            Topic.OPERATION,
            Range.oneOf("error", "warn", "info", "debug").withDefault("info"),
            "the minimum log level; debug logs every request"),
    LOG_FORMAT(
            "log.format",
            Topic.OPERATION,
            Range.oneOf("text", "json").withDefault("text"),
            "plain text, or one JSON object per line"),
    LOG_AUDIT_FILE(
            "log.audit-file",
            Topic.OPERATION,
            Range.describedAs("a file"),
            "a file for the audit log, in addition to standard error; rotated daily and kept for"
                    + " 400 days"),
    TRACES_ENDPOINT(
            "traces.endpoint",
            Topic.OPERATION,
            Range.describedAs("a URL"),
            "the OTLP/HTTP endpoint for traces, such as http://127.0.0.1:4318/v1/traces"),
    TRACES_PERCENT(
            "traces.percent",
            Topic.OPERATION,
            Range.numbers(0, 100).withDefault("1"),
            "the percentage of requests without a traceparent that are traced"),
    METRICS_BUCKETS(
            "metrics.buckets",
            Topic.OPERATION,
            Range.describedAs("up to 100 names, with commas"),
            "the buckets and tables that get metrics of their own; every role can read those"),
    READS_CHECK_PERCENT(
            "reads.check-percent",
            Topic.OPERATION,
            Range.numbers(0, 100).withDefault("1"),
            "the least percentage of reads that are compared with all primaries, to measure staleness; 0 is off"),
    DYNAMODB_ECHO_OPTIONS(
            "dynamodb.echo-options",
            Topic.OPERATION,
            Range.BOOLEAN_DEFAULT_FALSE,
            "whether to accept and echo the encryption and recovery options of DynamoDB tables,"
                    + " which have no effect; true for dev"),
    UPGRADE_HOLD(
            "upgrade.hold",
            Topic.OPERATION,
            Range.BOOLEAN_DEFAULT_FALSE,
            "whether to keep an upgrade from becoming final until 'coterie upgrade --finalize',"
                    + " so that it can be rolled back");

    /** The category under which the help text lists a setting. */
    public enum Topic {
        NODE("Node identity and addresses"),
        MEMBERSHIP("Bootstrapping or joining a cluster"),
        STORAGE("Storage"),
        LIMITS("Client limits"),
        FAILURES("Failure detection"),
        REPAIR("Repair"),
        SECURITY("Security"),
        OPERATION("Logs, traces and upgrades");

        private final String title;

        Topic(String title) {
            this.title = title;
        }

        public String title() {
            return title;
        }
    }

    private static final String ENVIRONMENT_PREFIX = "COTERIE_";

    private final String key;
    private final Topic topic;

    @SuppressWarnings("ImmutableEnumChecker") // its list and its predicate never change
    private final Range range;

    private final String description;

    Setting(String key, Topic topic, Range range, String description) {
        this.key = key;
        this.topic = topic;
        this.range = range;
        this.description = description;
    }

    /** The name in YAML files, where dots denote nesting, and in flags after {@code --}. */
    public String key() {
        return key;
    }

    public Topic topic() {
        return topic;
    }

    /** The default, or null if there is none or it is computed at run time. */
    public @Nullable String defaultValue() {
        return range.defaultValue();
    }

    /** The allowed values. */
    Range range() {
        return range;
    }

    public String description() {
        return description;
    }

    public String environmentVariable() {
        return ENVIRONMENT_PREFIX
                + key.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
    }

    /** The setting of this name, or null. */
    static @Nullable Setting named(String key) {
        for (Setting setting : values()) {
            if (setting.key.equals(key)) {
                return setting;
            }
        }
        return null;
    }

    /** Whether the setting is a boolean, so that its flag needs no value. */
    public boolean isBoolean() {
        return range.equals(Range.BOOLEAN_DEFAULT_TRUE)
                || range.equals(Range.BOOLEAN_DEFAULT_FALSE);
    }

    /**
     * Whether the value is free text, such as a name, a directory or an address, which must not be
     * converted to a YAML type.
     */
    boolean isText() {
        return (isNodeSpecific() || topic == Topic.SECURITY) && !isBoolean();
    }

    /**
     * Whether the setting is part of one node's identity, and so cannot be shared by a cluster.
     * Such settings are declared before {@code PARTITIONS}.
     */
    public boolean isNodeSpecific() {
        return compareTo(PARTITIONS) < 0;
    }
}
