package coterie.http.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.http.edge.BodyReader;
import coterie.http.edge.Expiry;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Json;
import coterie.http.edge.KeyPath;
import coterie.http.edge.Problem;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.http.edge.VersionGate;
import coterie.replication.api.BucketProperties;
import coterie.replication.api.BucketProperties.Conflict;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.replication.membership.ClusterView;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Command;
import coterie.storage.StoredRecord;
import coterie.storage.version.Value;
import coterie.text.Quantities;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code /v1/buckets/{bucket}}: the properties of a bucket, which are part of the cluster
 * metadata.
 */
public final class BucketRoutes {

    /** The most bytes of a bucket's properties as they are sent. */
    public static final int MAX_BODY_BYTES = 4_096;

    private static final String EARLIER_N = "Coterie-Earlier-N";
    private static final String PATH = "/v1/buckets/";
    private static final List<String> MEMBERS =
            List.of("n", "r", "w", "quorum", "conflict", "ttl", "changes");
    private static final long MIN_CHANGES_MILLIS = 3_600_000;

    private final ClusterView cluster;
    private final MetadataProposer proposals;

    public BucketRoutes(ClusterView cluster, MetadataProposer proposals) {
        this.cluster = cluster;
        this.proposals = proposals;
    }

    /** What is agreed on, as far as this node knows. */
    public void get(HttpExchange exchange, RequestTarget target) {
        target.parameters(Set.of());
        BucketProperties properties = cluster.agreed().bucket(bucket(target));
        List<String> earlier =
                properties.earlierN().values().stream().map(String::valueOf).toList();
        if (!earlier.isEmpty()) {
            exchange.header(EARLIER_N, String.join(", ", earlier));
        }
        exchange.json(200, document(properties));
    }

    private static String bucket(RequestTarget target) {
        return KeyPath.bucket(target.path(), PATH.length(), target.path().length());
    }

    public static Map<String, Object> document(BucketProperties properties) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("n", properties.n());
        document.put("r", count(properties.r()));
        document.put("w", count(properties.w()));
        document.put("quorum", Json.label(properties.kind()));
        document.put("conflict", Json.label(properties.conflict()));
        if (properties.ttlMillis() != 0) {
            document.put("ttl", Quantities.timeText(properties.ttlMillis()));
        }
        if (properties.changesMillis() != 0) {
            document.put("changes", Quantities.timeText(properties.changesMillis()));
        }
        return document;
    }

    private static Object count(ReplicaCount count) {
        return switch (count) {
            case ReplicaCount.Exactly exactly -> exactly.value();
            case ReplicaCount.Word word -> Json.label(word);
        };
    }

    /** Has other properties agreed on. */
    public void put(HttpExchange exchange, RequestTarget target) {
        boolean forgets = forgets(target);
        String bucket = bucket(target);
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body ->
                        set(
                                exchange,
                                new Command.SetBucket(
                                        bucket,
                                        properties(Json.object(body), cluster.claimants()),
                                        forgets),
                                timeoutNanos));
    }

    /**
     * Until the copies are agreed on there is nothing to forget, and a member may not know the
     * command.
     */
    private boolean forgets(RequestTarget target) {
        byte[] given = target.parameters(Set.of("forget")).get("forget");
        if (given != null && !new String(given, UTF_8).equals("earlier-n")) {
            throw RequestRejectedException.badRequest(
                    "forget is '" + new String(given, UTF_8) + "', but must be earlier-n");
        }
        return given != null && cluster.agreed().supports(ClusterVersion.V0_2);
    }

    /**
     * Removes the bucket's properties. While a member may not know that command, they are set to
     * the defaults instead.
     */
    public void delete(HttpExchange exchange, RequestTarget target) {
        boolean forgets = forgets(target);
        String bucket = bucket(target);
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        VersionGate.requireForName(cluster, bucket);
        boolean isSupported = proposals.allSupport(ClusterVersion.V0_3, List.of());
        if (!isSupported && !cluster.agreed().buckets().containsKey(bucket)) {
            exchange.end(204);
            return;
        }
        Command command =
                isSupported
                        ? new Command.RemoveBucket(bucket, forgets)
                        : new Command.SetBucket(bucket, BucketProperties.DEFAULT, forgets);
        proposals.propose(exchange, command, timeoutNanos, "the bucket", _ -> exchange.end(204));
    }

    private void set(HttpExchange exchange, Command.SetBucket command, long timeoutNanos) {
        VersionGate.requireForName(cluster, command.bucket());
        if (command.properties().isExtended()) {
            VersionGate.require(
                    cluster,
                    ClusterVersion.V0_3,
                    command.properties().ttlMillis() != 0 ? "expiry" : "a change feed");
        }
        proposals.propose(
                exchange,
                timed(command),
                timeoutNanos,
                "the bucket",
                _ -> exchange.json(200, document(command.properties())));
    }

    /** Adds the cluster time, without which raising a feed's retention invalidates its cursors. */
    private Command.SetBucket timed(Command.SetBucket set) {
        long wanted = set.properties().changesMillis();
        if (wanted == 0 || !cluster.agreed().supports(ClusterVersion.V0_4)) {
            return set;
        }
        long nowMillis = cluster.clusterMillis();
        if (nowMillis != Value.NO_TIME) {
            // After a step of the clocks, cursors go by the earlier of the two times.
            long cursorMillis = nowMillis - 1_000 * Math.abs(cluster.clockStatus().stepSeconds());
            return new Command.SetBucket(
                    set.bucket(), set.properties(), set.forgets(), cursorMillis);
        }
        long before = cluster.agreed().bucket(set.bucket()).changesMillis();
        if (before != 0 && before < wanted) {
            throw new RequestRejectedException(
                    Problem.notReady(
                            "raising changes needs cluster time, which this node has not received yet"));
        }
        return set;
    }

    /** What is left out takes its default. */
    public static BucketProperties properties(JsonNode document, int members) {
        for (Map.Entry<String, JsonNode> member : document.properties()) {
            if (!MEMBERS.contains(member.getKey())) {
                throw RequestRejectedException.badRequest(
                        "the body has '"
                                + member.getKey()
                                + "', but a bucket has only the properties "
                                + MEMBERS);
            }
        }
        BucketProperties defaults = BucketProperties.DEFAULT;
        JsonNode n = document.get("n");
        if (n != null && !n.isInt()) {
            throw wrong("n", n, "a number from 1 to " + StoredRecord.MAX_COPIES);
        }
        int replicas = n == null ? defaults.n() : n.intValue();
        ReplicaCount r = count(document, "r", defaults.r());
        ReplicaCount w = count(document, "w", defaults.w());
        Quorum.Kind kind =
                choice(
                        document,
                        "quorum",
                        defaults.kind(),
                        List.of(Quorum.Kind.SLOPPY, Quorum.Kind.STRICT));
        Conflict conflict =
                choice(
                        document,
                        "conflict",
                        defaults.conflict(),
                        List.of(Conflict.SIBLINGS, Conflict.LAST_WRITE_WINS));
        JsonNode ttl = document.get("ttl");
        long ttlMillis =
                ttl == null
                        ? 0
                        : Expiry.parseTtl(
                                "ttl", ttl.isTextual() ? ttl.textValue() : ttl.toString());
        long changesMillis = changesMillis(document.get("changes"));
        try {
            // The id is ignored if the bucket's feed continues.
            return new BucketProperties(replicas, r, w, kind, conflict)
                    .withTtl(ttlMillis)
                    .withFeed(changesMillis, ThreadLocalRandom.current().nextLong() | 1);
        } catch (IllegalArgumentException e) {
            throw new RequestRejectedException(
                    Problem.invalidQuorum(
                            String.valueOf(e.getMessage()), replicas, count(r), count(w), members));
        }
    }

    private static long changesMillis(@Nullable JsonNode given) {
        if (given == null || "none".equals(given.textValue())) {
            return 0;
        }
        long millis;
        try {
            millis = Quantities.time(given.asText()).toMillis();
        } catch (IllegalArgumentException _) {
            millis = 0;
        }
        if (millis < MIN_CHANGES_MILLIS || millis > BucketProperties.MAX_CHANGES_MILLIS) {
            throw wrong("changes", given, "a duration from 1h to 90d, such as 7d, or none");
        }
        return millis;
    }

    private static ReplicaCount count(JsonNode document, String name, ReplicaCount standard) {
        JsonNode given = document.get(name);
        if (given == null) {
            return standard;
        }
        if (given.isInt()) {
            return new ReplicaCount.Exactly(given.intValue());
        }
        for (ReplicaCount.Word word : ReplicaCount.Word.values()) {
            if (given.isTextual() && given.textValue().equals(count(word))) {
                return word;
            }
        }
        throw wrong(name, given, "a number from 1 to n, one, quorum or all");
    }

    private static <E extends Enum<E>> E choice(
            JsonNode document, String name, E standard, List<E> choices) {
        JsonNode given = document.get(name);
        if (given == null) {
            return standard;
        }
        for (E choice : choices) {
            if (given.isTextual() && given.textValue().equals(Json.label(choice))) {
                return choice;
            }
        }
        List<String> allowed = choices.stream().map(Json::label).toList();
        throw wrong(name, given, String.join(" or ", allowed));
    }

    private static RequestRejectedException wrong(String name, JsonNode given, String allowed) {
        return RequestRejectedException.badRequest(
                name + " is " + given + ", but must be " + allowed);
    }
}
