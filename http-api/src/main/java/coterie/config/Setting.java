package coterie.config;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Every setting there is: its name in files and flags, its default, and what it means. */
public enum Setting {
    ID("id", Topic.NODE, null, "the id of this node: 1 to 32 of a-z, 0-9 and -"),
    DATA("data", Topic.NODE, null, "the folder that holds this node's data"),
    HTTP(
            "http",
            Topic.NODE,
            "127.0.0.1:8101",
            "HOST:PORT where this node serves clients; port 0 takes any that is free"),
    PEER(
            "peer",
            Topic.NODE,
            null,
            "HOST:PORT where this node listens for other nodes (default: its address in cluster)"),
    CLUSTER(
            "cluster",
            Topic.MEMBERSHIP,
            null,
            "the peer addresses of all founding members: n1=HOST:PORT,n2=HOST:PORT,…"),
    JOIN(
            "join",
            Topic.MEMBERSHIP,
            null,
            "HOST:PORT where any member of a running cluster listens for other nodes, to join it"),
    STANDBY("standby", Topic.MEMBERSHIP, "false", "whether to join without partitions"),
    REPLACE(
            "replace",
            Topic.MEMBERSHIP,
            null,
            "the id of a member whose partitions this node takes over when it joins"),
    ZONE(
            "zone",
            Topic.NODE,
            "default",
            "the rack or site that this node stands in; replicas are spread over zones"),
    ADVERTISE_HTTP(
            "advertise-http", Topic.NODE, null, "HOST:PORT that others are told instead of http"),
    ADVERTISE_PEER(
            "advertise-peer", Topic.NODE, null, "HOST:PORT that others are told instead of peer"),
    PARTITIONS(
            "partitions",
            Topic.MEMBERSHIP,
            "64",
            "partitions of the ring: a power of two up to 4096, fixed when the cluster is founded"),
    STORAGE_DURABILITY(
            "storage.durability",
            Topic.STORAGE,
            "sync",
            "sync: writes are on disk before they are answered; async: within storage.sync-interval"),
    STORAGE_SYNC_INTERVAL(
            "storage.sync-interval",
            Topic.STORAGE,
            "200ms",
            "the time between two syncs when storage.durability is async"),
    STORAGE_SHARDS(
            "storage.shards",
            Topic.STORAGE,
            null,
            "storage shards, fixed when the data folder is made (default: one fewer than cores)"),
    STORAGE_RESERVE(
            "storage.reserve",
            Topic.STORAGE,
            "16MiB",
            "disk space that each shard keeps, so that deletes work when the disk is full"),
    LIMITS_VALUE_BYTES(
            "limits.value-bytes", Topic.LIMITS, "1MiB", "the largest value, at most 64MiB"),
    LIMITS_SIBLINGS("limits.siblings", Topic.LIMITS, "100", "the most siblings of a key"),
    IDLE_TIMEOUT(
            "connections.idle-timeout",
            Topic.LIMITS,
            "2m",
            "how long a client's connection may be silent before it is closed, from 61s to 24h"),
    SLOW_TIMEOUT(
            "connections.slow-timeout",
            Topic.LIMITS,
            "30s",
            "the time that a client has for a request's head, and for each 4 KiB of its body"),
    LIMITS_CONNECTIONS(
            "limits.connections", Topic.LIMITS, "16384", "the most connections of clients"),
    LIMITS_REQUESTS("limits.requests", Topic.LIMITS, "16384", "the most requests in flight"),
    LIMITS_BYTES(
            "limits.bytes",
            Topic.LIMITS,
            "auto",
            "the most bytes in flight, of heads, bodies, records and answers each; auto is a quarter of the heap"),
    LIMITS_CLIENT_PERCENT(
            "limits.client-percent",
            Topic.LIMITS,
            "75",
            "how much of each of these three one client's address may take"),
    LIMITS_LISTING_KEYS(
            "limits.listing-keys", Topic.LIMITS, "10000", "the most keys of one page of a listing"),
    PROBE_INTERVAL(
            "failure-detector.probe-interval",
            Topic.FAILURES,
            "1s",
            "the time between two probes of a member"),
    HINTS_ENABLED(
            "hints.enabled",
            Topic.REPAIR,
            "true",
            "whether writes for a member that cannot be reached are kept for it as hints"),
    HINTS_MAX_AGE(
            "hints.max-age",
            Topic.REPAIR,
            "3h",
            "how long a hint is kept, if its write did not need it to reach W"),
    HINTS_MAX_BYTES(
            "hints.max-bytes", Topic.REPAIR, "1GiB", "the most bytes of hints for one member"),
    ANTI_ENTROPY_ENABLED(
            "anti-entropy.enabled",
            Topic.REPAIR,
            "true",
            "whether all replicas are compared at intervals, and differences repaired"),
    ANTI_ENTROPY_INTERVAL(
            "anti-entropy.interval",
            Topic.REPAIR,
            "10m",
            "the time from the beginning of one comparison to that of the next"),
    TOMBSTONES_MIN_AGE(
            "tombstones.min-age",
            Topic.REPAIR,
            "4h",
            "how long the mark of a deletion is kept at least; longer than hints.max-age"),
    RING_LEASE(
            "ring.lease",
            Topic.FAILURES,
            "10s",
            "how long a member that is cut off goes on to serve strict requests; the same on all"
                    + " nodes, so stop them all to change it"),
    CONSENSUS_VOTERS(
            "consensus.voters",
            Topic.MEMBERSHIP,
            "5",
            "how many members vote on changes of the cluster: 3, 5 or 7, if there are so many"),
    STRONG_COPIES(
            "strong.copies",
            Topic.MEMBERSHIP,
            "3",
            "copies of each strong key: 3, 5 or 7, fixed when the cluster is founded"),
    BACKGROUND_BUDGET(
            "background.budget",
            Topic.REPAIR,
            "auto",
            "bytes per second for repair; auto takes what clients do not need"),
    TLS_CERT(
            "tls.cert",
            Topic.SECURITY,
            null,
            "this node's certificate and its chain; turns on HTTPS, and mutual TLS between nodes"),
    TLS_KEY("tls.key", Topic.SECURITY, null, "the private key of that certificate"),
    TLS_CA(
            "tls.ca",
            Topic.SECURITY,
            null,
            "the authorities that sign this cluster's nodes, and nothing else"),
    TLS_CLIENT_CA(
            "tls.client-ca",
            Topic.SECURITY,
            null,
            "the authorities that sign clients' certificates"),
    TLS_MIN_VERSION(
            "tls.min-version", Topic.SECURITY, "1.3", "the oldest version of TLS that is accepted"),
    SECRET_FILE(
            "secret-file",
            Topic.SECURITY,
            null,
            "the secret by which nodes without TLS know each other; further lines are accepted, too"),
    ROLLOUT(
            "rollout",
            Topic.SECURITY,
            "require",
            "accept, then prefer, then require bring TLS or a secret into a running cluster"),
    ROOT_TOKEN_FILE(
            "root-token-file",
            Topic.SECURITY,
            null,
            "a token that may do everything at this node; with it, the node is never open to all"),
    LOCAL_HOSTS(
            "connections.local-hosts-only",
            Topic.SECURITY,
            "false",
            "whether a Host header with a public name is refused, against DNS rebinding; dev says true"),
    INSECURE(
            "insecure",
            Topic.SECURITY,
            "false",
            "whether to listen beyond loopback with neither TLS nor a secret"),
    LOG_LEVEL(
            "log.level",
            Topic.OPERATION,
            "info",
            "the least level that is logged; debug has a line for each request"),
    LOG_FORMAT("log.format", Topic.OPERATION, "text", "lines for people, or one JSON object each"),
    LOG_AUDIT_FILE(
            "log.audit-file",
            Topic.OPERATION,
            null,
            "where the audit log goes besides standard error; a file a day, kept for 400 days"),
    TRACES_ENDPOINT(
            "traces.endpoint",
            Topic.OPERATION,
            null,
            "where traces go by OTLP over HTTP, such as http://127.0.0.1:4318/v1/traces"),
    TRACES_PERCENT(
            "traces.percent",
            Topic.OPERATION,
            "1",
            "how many of the requests without a traceparent are traced"),
    UPGRADE_HOLD(
            "upgrade.hold",
            Topic.OPERATION,
            "false",
            "whether to keep an upgrade from becoming final, so that nodes can be taken back");

    /** What settings are about. Help lists them by it. */
    public enum Topic {
        NODE("This node and its addresses"),
        MEMBERSHIP("Founding or joining a cluster"),
        STORAGE("Storage"),
        LIMITS("Limits for clients"),
        FAILURES("Members that fail"),
        REPAIR("Repair"),
        SECURITY("Security"),
        OPERATION("Logs, traces and upgrades");

        private final String title;

        Topic(String title) {
            this.title = title;
        }

        /** In a few words. */
        public String title() {
            return title;
        }
    }

    private static final String ENVIRONMENT_PREFIX = "COTERIE_";

    private final String key;
    private final Topic topic;
    private final @Nullable String standard;
    private final String meaning;

    Setting(String key, Topic topic, @Nullable String standard, String meaning) {
        this.key = key;
        this.topic = topic;
        this.standard = standard;
        this.meaning = meaning;
    }

    /** The name in files, nested by its dots, and behind {@code --} in flags. */
    public String key() {
        return key;
    }

    /** What it is about. */
    public Topic topic() {
        return topic;
    }

    /** The value where nobody sets it, or null where there is none or it depends. */
    public @Nullable String standard() {
        return standard;
    }

    /** What it means, in a line. */
    public String meaning() {
        return meaning;
    }

    /** The name in the environment. */
    public String variable() {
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

    /** Whether it is true or false, so that its flag needs no value. */
    public boolean isSwitch() {
        return "true".equals(standard) || "false".equals(standard);
    }

    /** Whether any word may be its value, and means itself: a name, a folder, an address. */
    boolean isText() {
        return (isOfOneNode() || topic == Topic.SECURITY) && !isSwitch();
    }

    /** Whether the setting says who one node is, so that it makes no sense for a whole cluster. */
    public boolean isOfOneNode() {
        return compareTo(PARTITIONS) < 0;
    }
}
