package coterie.http.admin;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.BucketProperties.Conflict;
import coterie.cluster.bucket.BucketProperties.Name;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.Command;
import coterie.http.edge.BodyReader;
import coterie.http.edge.Expiry;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.protocol.Json;
import coterie.http.protocol.KeyPath;
import coterie.http.protocol.Problem;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.Value;
import coterie.text.Quantities;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Handles {@code /v1/buckets/{bucket}}: the properties of a bucket, which are part of the cluster
 * metadata.
 */
public final class BucketRoutes {

    public static final int MAX_BODY_BYTES = 4_096;

    private static final String PREVIOUS_N_HEADER = "Coterie-Earlier-N";
    private static final String PARTIAL = "partial";
    private static final String PATH = "/v1/buckets/";
    private static final List<String> FIELDS =
            Stream.of(Name.values()).map(Json::enumLabel).toList();
    private static final Duration MIN_FEED_RETENTION = Duration.ofHours(1);
    private static final Duration MAX_FEED_RETENTION =
            Duration.ofMillis(BucketProperties.MAX_CHANGES_MILLIS);

    private final ClusterView cluster;
    private final MetadataProposer proposer;

    public BucketRoutes(ClusterView cluster, MetadataProposer proposer) {
        this.cluster = cluster;
        this.proposer = proposer;
    }

    /** Returns the properties from this node's copy of the metadata, which may be stale. */
    public void get(HttpExchange exchange, RequestTarget target) {
        target.parseAllowedParameters(Set.of());
        BucketProperties properties = cluster.metadata().bucket(bucket(target));
        addEarlierN(exchange, properties);
        exchange.sendJson(200, document(properties));
    }

    private static void addEarlierN(HttpExchange exchange, BucketProperties properties) {
        List<String> earlierN =
                properties.earlierN().values().stream().map(String::valueOf).toList();
        if (!earlierN.isEmpty()) {
            exchange.header(PREVIOUS_N_HEADER, String.join(", ", earlierN));
        }
    }

    private static String bucket(RequestTarget target) {
        return KeyPath.bucket(target.path(), PATH.length(), target.path().length());
    }

    public static Map<String, Object> document(BucketProperties properties) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("n", properties.n());
        document.put("r", toJsonValue(properties.r()));
        document.put("w", toJsonValue(properties.w()));
        document.put("quorum", Json.enumLabel(properties.kind()));
        document.put("conflict", Json.enumLabel(properties.conflict()));
        if (properties.ttlMillis() != 0) {
            document.put("ttl", Quantities.formatDuration(properties.ttlMillis()));
        }
        if (properties.changesMillis() != 0) {
            document.put("changes", Quantities.formatDuration(properties.changesMillis()));
        }
        if (properties.overwrite()) {
            document.put("overwrite", true);
        }
        return document;
    }

    private static Object toJsonValue(ReplicaCount count) {
        return switch (count) {
            case ReplicaCount.Exactly exactly -> exactly.value();
            case ReplicaCount.Symbolic symbolic -> Json.enumLabel(symbolic);
        };
    }

    /** Replaces all properties. */
    public void put(HttpExchange exchange, RequestTarget target) {
        change(exchange, target, false);
    }

    /** Changes the properties that the body names, as a JSON merge patch (RFC 7396). */
    public void patch(HttpExchange exchange, RequestTarget target) {
        change(exchange, target, true);
    }

    private void change(HttpExchange exchange, RequestTarget target, boolean isPatch) {
        boolean dropsEarlierN = dropsEarlierN(target);
        String bucket = bucket(target);
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    ObjectNode fields = Json.parseObject(body).asObject().deepCopy();
                    // A client may send a response back.
                    fields.remove(PARTIAL);
                    BucketProperties values =
                            parseProperties(
                                    isPatch ? patchValues(bucket, fields) : fields,
                                    cluster.metadata().defaults(),
                                    cluster.eligibleOwnerCount());
                    if (fields.hasNonNull("quorum")) {}
                    Command.SetBucket set =
                            withClusterTime(new Command.SetBucket(bucket, values, dropsEarlierN));
                    proposer.changeBucket(
                            exchange,
                            isPatch ? new Command.PatchBucket(namesIn(fields), set) : set,
                            timeoutNanos,
                            (state, isPartial) ->
                                    respond(
                                            exchange,
                                            bucket,
                                            isPatch ? state.bucket(bucket) : values,
                                            isPartial));
                });
    }

    private void respond(
            HttpExchange exchange, String bucket, BucketProperties properties, boolean isPartial) {
        Map<String, Object> document = document(properties);
        if (isPartial) {
            document.put(PARTIAL, true);
        }
        addEarlierN(exchange, cluster.metadata().bucket(bucket));
        exchange.sendJson(200, document);
    }

    private static Set<Name> namesIn(JsonNode patch) {
        Set<Name> names = EnumSet.allOf(Name.class);
        names.removeIf(name -> !patch.has(Json.enumLabel(name)));
        return names;
    }

    /**
     * Omits null fields, so that they take their defaults. A missing n gets a placeholder that
     * admits r and w: the log checks them against the bucket's n, of which this node's copy may be
     * stale.
     */
    private JsonNode patchValues(String bucket, JsonNode patch) {
        ObjectNode values = patch.asObject().deepCopy();
        FIELDS.stream().filter(name -> patch.path(name).isNull()).forEach(values::remove);
        if (!patch.has("n")) {
            int n = cluster.metadata().bucket(bucket).n();
            int needed = Math.max(patch.path("r").asInt(0), patch.path("w").asInt(0));
            values.put("n", needed > StoredRecord.MAX_REPLICA_COUNT ? n : Math.max(n, needed));
        }
        return values;
    }

    /** Parses {@code forget=earlier-n}, which drops the bucket's record of previous N values. */
    private boolean dropsEarlierN(RequestTarget target) {
        String value = target.parseAllowedParameters(Set.of("forget")).text("forget");
        if (value != null && !value.equals("earlier-n")) {
            throw HeaderValues.invalidValue("forget", value, "earlier-n");
        }
        return value != null;
    }

    /** Removes the bucket's properties. */
    public void delete(HttpExchange exchange, RequestTarget target) {
        boolean dropsEarlierN = dropsEarlierN(target);
        String bucket = bucket(target);
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        Command.OnBucket command = new Command.RemoveBucket(bucket, dropsEarlierN);
        proposer.changeBucket(exchange, command, timeoutNanos, (_, _) -> exchange.end(204));
    }

    /**
     * Adds the cluster time to the command. Without it, increasing a change feed's retention would
     * invalidate the feed's cursors.
     */
    private Command.SetBucket withClusterTime(Command.SetBucket command) {
        long newRetentionMillis = command.properties().changesMillis();
        if (newRetentionMillis == 0) {
            return command;
        }
        long nowMillis = cluster.clusterMillis();
        if (nowMillis != Value.NO_TIME) {
            // After a jump of the clocks,
            // cursors use the earlier of the times before and after the jump.
            long cursorMillis = nowMillis - 1_000 * Math.abs(cluster.clockStatus().stepSeconds());
            return new Command.SetBucket(
                    command.bucket(), command.properties(), command.forgets(), cursorMillis);
        }
        long oldRetentionMillis = cluster.metadata().bucket(command.bucket()).changesMillis();
        if (oldRetentionMillis != 0 && oldRetentionMillis < newRetentionMillis) {
            throw new RequestRejectedException(
                    Problem.notReady(
                            "raising changes needs cluster time, which this node has not received yet"));
        }
        return command;
    }

    /** Omitted properties take their defaults. */
    public static BucketProperties parseProperties(
            JsonNode document, BucketProperties defaults, int memberCount) {
        Json.requireOnlyFields(document, FIELDS);

        JsonNode n = document.get("n");
        if (n != null && !n.isInt()) {
            throw Json.invalidField("n", n, "a number from 1 to " + StoredRecord.MAX_REPLICA_COUNT);
        }
        int replicas = n == null ? defaults.n() : n.intValue();
        ReplicaCount r = parseReplicaCount(document, "r", defaults.r());
        ReplicaCount w = parseReplicaCount(document, "w", defaults.w());
        Quorum.Kind kind =
                parseChoice(
                        document,
                        "quorum",
                        defaults.kind(),
                        List.of(Quorum.Kind.SLOPPY, Quorum.Kind.STRICT, Quorum.Kind.LOCAL));
        Conflict conflict =
                parseChoice(
                        document,
                        "conflict",
                        defaults.conflict(),
                        List.of(Conflict.SIBLINGS, Conflict.LAST_WRITE_WINS));
        JsonNode ttl = document.get("ttl");
        long ttlMillis =
                ttl == null
                        ? 0
                        : Expiry.parseTtl(
                                "ttl", ttl.isString() ? ttl.stringValue() : ttl.toString());
        long feedRetentionMillis = parseFeedRetentionMillis(document.get("changes"));
        JsonNode overwrite = document.path("overwrite");
        if (!overwrite.isMissingNode() && !overwrite.isBoolean()) {
            throw Json.invalidField("overwrite", overwrite, "true or false");
        }
        try {
            // The random feed id is ignored if the bucket already has a feed.
            return new BucketProperties(replicas, r, w, kind, conflict)
                    .withOverwrite(overwrite.booleanValue(false))
                    .withTtl(ttlMillis)
                    .withFeed(feedRetentionMillis, ThreadLocalRandom.current().nextLong() | 1);
        } catch (IllegalArgumentException e) {
            throw new RequestRejectedException(
                    Problem.invalidQuorum(
                            String.valueOf(e.getMessage()),
                            replicas,
                            toJsonValue(r),
                            toJsonValue(w),
                            memberCount));
        }
    }

    private static long parseFeedRetentionMillis(@Nullable JsonNode value) {
        if (value == null || "none".equalsIgnoreCase(value.stringValue(null))) {
            return 0;
        }
        return Quantities.parseDurationBetween(
                        value.asString(""), MIN_FEED_RETENTION, MAX_FEED_RETENTION)
                .orElseThrow(() ->
                        Json.invalidField(
                                "changes", value, "a duration from 1h to 90d, such as 7d, or none"))
                .toMillis();
    }

    private static ReplicaCount parseReplicaCount(
            JsonNode document, String name, ReplicaCount defaultValue) {
        JsonNode value = document.get(name);
        if (value == null) {
            return defaultValue;
        }
        if (value.isInt()) {
            return new ReplicaCount.Exactly(value.intValue());
        }
        for (ReplicaCount.Symbolic symbolic : ReplicaCount.Symbolic.values()) {
            if (value.stringValue("").equalsIgnoreCase(Json.enumLabel(symbolic))) {
                return symbolic;
            }
        }
        throw Json.invalidField(name, value, "a number from 1 to n, one, quorum or all");
    }

    private static <E extends Enum<E>> E parseChoice(
            JsonNode document, String name, E defaultValue, List<E> choices) {
        JsonNode value = document.get(name);
        if (value == null) {
            return defaultValue;
        }
        for (E choice : choices) {
            if (value.stringValue("").equalsIgnoreCase(Json.enumLabel(choice))) {
                return choice;
            }
        }
        List<String> allowed = choices.stream().map(Json::enumLabel).toList();
        throw Json.invalidField(name, value, String.join(" or ", allowed));
    }
}
