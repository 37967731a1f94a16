package coterie.http.admin;

import coterie.cluster.api.StrongKeys;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.cluster.metadata.StrongKeyMetadata;
import coterie.cluster.status.Health;
import coterie.document.HintsDocument;
import coterie.document.NodeDocument;
import coterie.document.NodeDocument.Trees;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.ReadinessGate;
import coterie.http.protocol.Json;
import coterie.http.protocol.Problem;
import coterie.http.protocol.RequestTarget;
import coterie.http.usage.RequestMeter;
import coterie.node.status.NodeSnapshot;
import coterie.node.status.NodeSnapshot.Verification;
import coterie.node.status.RepairService;
import coterie.replication.repair.PeerRepairStatus;
import coterie.replication.repair.ScrubStatus;
import coterie.ring.PartitionId;
import coterie.storage.StorageStatistics;
import io.vertx.core.http.HttpHeaders;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Handles the routes that report this node's status, and those that start its maintenance. */
public record NodeRoutes(
        ClusterView cluster,
        NodeStatus status,
        RepairService repair,
        StrongKeys strongKeys,
        BackupSource backups,
        ReadinessGate gate,
        RequestMeter meter,
        NodeGauges gauges) {

    private static final CharSequence METRICS_TYPE =
            HttpHeaders.createOptimized("text/plain; version=0.0.4; charset=utf-8");

    /** A shard's writer may be waiting for the disk. Its trees are then not counted. */
    private static final long TREE_TIMEOUT_MILLIS = 400;

    public void node(HttpExchange exchange) {
        collect(exchange, (node, trees) -> exchange.sendJson(200, document(exchange, node, trees)));
    }

    /** The metrics are rendered on a worker thread, because that takes a few milliseconds. */
    public void metrics(HttpExchange exchange) {
        collect(
                exchange,
                (node, trees) ->
                        exchange.runBlocking(
                                () ->
                                        gauges.scrape(node, trees.rebuilding())
                                                .getBytes(StandardCharsets.UTF_8),
                                text -> exchange.end(200, METRICS_TYPE, text)));
    }

    /** Calls the listener on the exchange's event loop. */
    private void collect(HttpExchange exchange, BiConsumer<NodeSnapshot, Trees> listener) {
        repair.snapshot(node ->
                countTrees(
                        node,
                        trees -> exchange.runOnEventLoop(() -> listener.accept(node, trees))));
    }

    private void countTrees(NodeSnapshot node, Consumer<Trees> listener) {
        List<CompletableFuture<Boolean>> checks =
                node.sessions().stream()
                        .map(PeerRepairStatus::partition)
                        .distinct()
                        .map(this::checkTrees)
                        .toList();
        var _ =
                CompletableFuture.allOf(checks.toArray(CompletableFuture<?>[]::new))
                        .completeOnTimeout(null, TREE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                        .thenRun(() -> {
                            List<Boolean> results =
                                    checks.stream()
                                            .filter(CompletableFuture::isDone)
                                            .map(CompletableFuture::join)
                                            .toList();
                            int trusted = Collections.frequency(results, true);
                            listener.accept(new Trees(trusted, results.size() - trusted));
                        });
    }

    private CompletableFuture<Boolean> checkTrees(PartitionId partition) {
        CompletableFuture<Boolean> isTrusted = new CompletableFuture<>();
        repair.checkTrees(partition, isTrusted::complete);
        return isTrusted;
    }

    private NodeDocument document(HttpExchange exchange, NodeSnapshot node, Trees trees) {
        HintsDocument hints = HintsDocument.of(node);
        Verification verification = node.verification();
        StrongKeyMetadata strong = cluster.metadata().strong();
        return new NodeDocument(
                cluster.self().value(),
                status.version(),
                ProcessHandle.current().pid(),
                status.uptime().toSeconds(),
                gate.notReadyReason() == null,
                storage(node),
                meter.responseCounts(),
                hints.targets(),
                hints.unverified(),
                new NodeDocument.AntiEntropy(
                        node.antiEntropy(),
                        trees,
                        formatTime(verification.completeAtMillis()),
                        verification.pending(),
                        node.backgroundBytesPerSecond(),
                        node.sessions().stream().map(NodeRoutes::session).toList()),
                new NodeDocument.Strong(
                        strong.isInUse(),
                        strong.replicaCount(),
                        gauges.count("strong-round"),
                        gauges.count("strong-second-round"),
                        gauges.count("strong-ballot-refused"),
                        gauges.count("strong-outcome-unknown"),
                        strongKeys.strongStatus()),
                status.corruption(),
                forCaller(exchange, node.scrub()),
                formatTime(1_000 * backups.lastCompletionSeconds()));
    }

    private static NodeDocument.Storage storage(NodeSnapshot node) {
        return new NodeDocument.Storage(
                node.sum(StorageStatistics::keys),
                node.sum(StorageStatistics::usedBytes),
                node.sum(StorageStatistics::mapBytes),
                node.sum(StorageStatistics::reads),
                node.sum(StorageStatistics::updates),
                node.sum(StorageStatistics::commits),
                node.sum(StorageStatistics::corruptRecords),
                node.sum(StorageStatistics::divergedUpdates),
                node.isFull(),
                node.storage().size(),
                node.sum(StorageStatistics::reclaimableBytes));
    }

    private static NodeDocument.PeerRepair session(PeerRepairStatus session) {
        String outcome = session.lastOutcome();
        return new NodeDocument.PeerRepair(
                session.partition().value(),
                session.peer().value(),
                formatTime(session.verifiedAtMillis()),
                outcome.isEmpty() ? null : outcome.toLowerCase(Locale.ROOT).replace('_', '-'));
    }

    private static @Nullable String formatTime(long millis) {
        return millis == 0 ? null : Instant.ofEpochMilli(millis).toString();
    }

    public void hints(HttpExchange exchange) {
        repair.snapshot(node ->
                exchange.runOnEventLoop(() -> exchange.sendJson(200, HintsDocument.of(node))));
    }

    public void antiEntropy(HttpExchange exchange) {
        exchange.sendJson(200, repair.antiEntropyStatus());
    }

    /** Starts an anti-entropy round, even if periodic rounds are disabled. */
    public void startRound(HttpExchange exchange) {
        repair.startRound(round ->
                exchange.runOnEventLoop(() -> exchange.sendJson(202, Map.of("round", round))));
    }

    public void scrub(HttpExchange exchange) {
        sendScrub(exchange, 200);
    }

    public void startScrub(HttpExchange exchange) {
        repair.startScrub(() -> exchange.runOnEventLoop(() -> sendScrub(exchange, 202)));
    }

    private void sendScrub(HttpExchange exchange, int statusCode) {
        exchange.sendJson(statusCode, forCaller(exchange, repair.scrubStatus()));
    }

    /** Names only the lost keys that the caller may read. */
    private static ScrubStatus forCaller(HttpExchange exchange, ScrubStatus scrub) {
        Credential caller = exchange.telemetry().caller();
        return scrub.namingOnly(bucket -> caller.allows(Grant.Role.READ, bucket));
    }

    public void compaction(HttpExchange exchange) {
        exchange.sendJson(200, status.compaction());
    }

    public void startCompaction(HttpExchange exchange) {
        status.startCompaction();
        exchange.sendJson(202, status.compaction());
    }

    public void live(HttpExchange exchange) {
        exchange.sendJson(200, Map.of("status", "live"));
    }

    /**
     * With {@code healthy=true}, a load balancer learns from the status to prefer other nodes.
     *
     * @param addHeaders also applies to the 503 of a node that accepts requests, so that clients
     *     can tell it from one that is starting or stopping
     */
    public void ready(
            HttpExchange exchange, RequestTarget target, Consumer<HttpExchange> addHeaders) {
        boolean needsHealth = target.parseAllowedParameters(Set.of("healthy")).flag("healthy");
        Health health = cluster.healthOf(cluster.self());
        String reason = gate.notReadyReason();
        if (reason == null && needsHealth && health != Health.HEALTHY) {
            reason = "the node's health is " + Json.enumLabel(health) + "; prefer another node";
        }
        if (gate.closedReason() == null) {
            addHeaders.accept(exchange);
        }
        if (reason == null) {
            exchange.sendJson(200, Map.of("status", "ready"));
        } else {
            exchange.sendProblem(Problem.notReady(reason));
        }
    }
}
