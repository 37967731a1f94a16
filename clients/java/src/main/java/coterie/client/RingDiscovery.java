package coterie.client;

import coterie.client.Routing.OtherRegions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Fetches the members and the ring in the background (DeCandia et al., "Dynamo", SOSP 2007, §6.4).
 * They only select a node, which routes the request by its own ring, so a stale copy costs a hop.
 */
final class RingDiscovery {

    private static final Duration MAX_AGE = Duration.ofSeconds(10);
    private static final Duration MIN_AGE = Duration.ofSeconds(1);

    /** A role or a proxy that hides the ring rarely changes. */
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMinutes(1);

    private final NodeSelector nodes;
    private final Function<Request, CompletableFuture<Response>> send;
    private final AtomicBoolean isRunning = new AtomicBoolean();
    private volatile long fetchedAtNanos = System.nanoTime() - MAX_AGE.toNanos();
    private volatile boolean hasFailed;
    private volatile String epoch = "";
    private boolean mayLeaveUrls;
    private String ringVersion = "";
    private List<List<String>> ring = List.of();

    RingDiscovery(NodeSelector nodes, Function<Request, CompletableFuture<Response>> send) {
        this.nodes = nodes;
        this.send = send;
    }

    /**
     * Fetches again if the ring is old or has another epoch. Only an accepted request that the ring
     * would route causes that, and lends its access token.
     */
    void onResponse(Request request, String routeBy, Response response) {
        long ageNanos = System.nanoTime() - fetchedAtNanos;
        if (ageNanos >= MIN_AGE.toNanos()
                && ageNanos >= maxAge(response).toNanos()
                && (response.status() < 400 || response.status() == 404)
                && KeyPlacement.partitionOf(routeBy, 1) == 0
                && !isRunning.getAndSet(true)) {
            String authorization = request.headers().get("Authorization");
            var _ =
                    CompletableFuture.runAsync(this::requireNoProxy, Threads::runCallback)
                            .thenCompose(_ -> nodes.findRegion())
                            .thenCompose(_ -> get("/v1/cluster", authorization))
                            .thenApplyAsync(this::requireNoTunnel, Threads::runCallback)
                            .thenCompose(cluster ->
                                    fetchRing(cluster, authorization)
                                            .thenRun(() -> publish(cluster)))
                            .whenComplete((_, failure) -> finish(failure));
        }
    }

    private Duration maxAge(Response response) {
        String reported = response.header("Coterie-Epoch");
        return hasFailed
                ? PAUSE_AFTER_FAILURE
                : reported == null || reported.equals(epoch) ? MAX_AGE : MIN_AGE;
    }

    /** The application may depend on what a proxy does, so the client does not bypass it. */
    private void requireNoProxy() {
        for (String url : nodes.givenUrls()) {
            if (HttpClients.isBehindProxy(url)) {
                throw new IllegalStateException(url + " is behind a proxy");
            }
        }
    }

    /** A tunnel may encrypt or filter the requests. A given member may later leave the cluster. */
    private JsonNode requireNoTunnel(JsonNode cluster) {
        mayLeaveUrls =
                mayLeaveUrls
                        || nodes.routing().direct() == Routing.Direct.ALWAYS
                        || AnnouncedAddresses.includeAny(cluster, nodes.givenUrls());
        if (!mayLeaveUrls) {
            throw new IllegalStateException("no URL is an address that a member announces");
        }
        return cluster;
    }

    private CompletableFuture<JsonNode> get(String target, @Nullable String authorization) {
        return send.apply(Request.of("GET", target).with("Authorization", authorization))
                .thenApply(response -> response.successful().json());
    }

    private CompletableFuture<Void> fetchRing(JsonNode cluster, @Nullable String authorization) {
        String region = nodes.region();
        // A node rejects a region that has no members, and a single region needs no name.
        boolean hasRegions =
                cluster.path("members").findValuesAsString("region").stream().distinct().count()
                        > 1;
        String query = hasRegions && region != null ? "?region=" + Request.escape(region) : "";
        String scope = cluster.required("cluster").asString() + query + " ";
        if (ringVersion.equals(scope + cluster.path("epoch").asString())) {
            return CompletableFuture.completedFuture(null);
        }
        return get("/v1/cluster/ring" + query, authorization)
                .thenAccept(document -> {
                    List<List<String>> partitions = new ArrayList<>();
                    for (JsonNode partition : document.required("partitions")) {
                        List<String> ids = new ArrayList<>();
                        partition.path("preferenceList").forEach(id -> ids.add(id.asString()));
                        partitions.add(ids);
                    }
                    ring = partitions;
                    epoch = document.path("epoch").asString();
                    ringVersion = scope + epoch;
                });
    }

    private void publish(JsonNode cluster) {
        boolean mayLeaveRegion = nodes.routing().otherRegions() != OtherRegions.NEVER;
        Map<String, String> addresses = new HashMap<>();
        for (JsonNode member : cluster.path("members")) {
            if (member.path("http").isString()
                    && !member.path("state").asString().equals("removed")
                    && nodes.region() != null
                    && !HttpClients.isBehindProxy(nodes.scheme() + member.path("http").asString())
                    && (mayLeaveRegion
                            || member.path("region").asString().equals(nodes.region()))) {
                addresses.put(member.path("id").asString(), member.path("http").asString());
            }
        }
        nodes.setMembers(cluster.path("cluster").asString(), addresses, ring);
    }

    /** A failure costs only a hop, and the application has not asked for the ring. */
    private void finish(@Nullable Throwable failure) {
        if (failure != null) {
            System.getLogger("coterie.client")
                    .log(
                            System.Logger.Level.DEBUG,
                            "cannot fetch the ring: " + failure.getMessage());
        }
        hasFailed =
                failure != null
                        && !(failure.getCause() instanceof CoterieException problem
                                && problem.isTransient());
        fetchedAtNanos = System.nanoTime();
        isRunning.set(false);
    }
}
