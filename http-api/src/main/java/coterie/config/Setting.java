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
            "bytes per second for repair; auto takes what clients do not need");

    /** What settings are about. Help lists them by it. */
    public enum Topic {
        NODE("This node and its addresses"),
        MEMBERSHIP("Founding or joining a cluster"),
        STORAGE("Storage"),
        LIMITS("Limits for clients"),
        FAILURES("Members that fail"),
        REPAIR("Repair");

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
        return isOfOneNode() && !isSwitch();
    }

    /** Whether the setting says who one node is, so that it makes no sense for a whole cluster. */
    public boolean isOfOneNode() {
        return compareTo(PARTITIONS) < 0;
    }
}
