package coterie.http.admin;

import coterie.cluster.membership.ClusterView;
import coterie.cluster.status.Health;
import coterie.document.NodeDocument;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.ReadinessGate;
import coterie.http.protocol.Json;
import coterie.http.protocol.Problem;
import coterie.http.protocol.RequestTarget;
import coterie.http.usage.RequestMeter;
import coterie.ring.NodeId;
import coterie.storage.StorageStatistics;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.vertx.core.http.HttpHeaders;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;

/**
 * Handles {@code /v1/node}, {@code /health} and {@code /metrics}, which report this node's status.
 */
public final class NodeRoutes {

    private static final CharSequence METRICS_TYPE =
            HttpHeaders.createOptimized("text/plain; version=0.0.4; charset=utf-8");

    private final ClusterView cluster;
    private final NodeStatus status;
    private final BackupSource backups;
    private final RepairRoutes repairRoutes;
    private final StrongKeyGauges strongGauges;
    private final ReadinessGate gate;
    private final RequestMeter meter;
    private final PrometheusMeterRegistry registry;
    private final Meters meters;
    private final MultiGauge peerLatencies;
    private volatile List<StorageStatistics> latestStatistics = List.of();

    public NodeRoutes(
            ClusterView cluster,
            NodeStatus status,
            BackupSource backups,
            RepairRoutes repairRoutes,
            StrongKeyGauges strongGauges,
            ReadinessGate gate,
            RequestMeter meter,
            PrometheusMeterRegistry registry) {
        this.cluster = cluster;
        this.status = status;
        this.backups = backups;
        this.repairRoutes = repairRoutes;
        this.strongGauges = strongGauges;
        this.gate = gate;
        this.meter = meter;
        this.registry = registry;
        this.meters = new Meters(registry);
        this.peerLatencies =
                meters.multiGauge(
                        "coterie.peer.latency.seconds",
                        "The estimated 95th percentile of reads from a peer; 0 if disconnected");
        strongGauges.registerMetrics(meters);
        registerMetrics();
        registerSlowReadMetrics();
        for (Health health : Health.values()) {
            meters.gauge(
                    "coterie.health",
                    "1 for the node's current health, and 0 for the other states",
                    () -> cluster.healthOf(cluster.self()) == health ? 1 : 0,
                    "state",
                    Json.enumLabel(health));
        }
    }

    private void registerMetrics() {
        gauge("coterie.storage.keys", "Records, including tombstones", StorageStatistics::keys);
        gauge(
                "coterie.storage.tombstones",
                "Records that await a purge, as of the last flush",
                StorageStatistics::tombstones);
        gauge("coterie.storage.used.bytes", "Bytes of pages in use", StorageStatistics::usedBytes);
        gauge(
                "coterie.storage.reclaimable.bytes",
                "Bytes of free pages, which a compaction would return to the disk",
                StorageStatistics::reclaimableBytes);
        gauge(
                "coterie.storage.map.bytes",
                "The size of LMDB's memory maps",
                StorageStatistics::mapBytes);
        counter("coterie.storage.reads", "Reads served since start", StorageStatistics::reads);
        counter(
                "coterie.storage.updates",
                "Updates made durable since start",
                StorageStatistics::updates);
        counter(
                "coterie.storage.commits",
                "Transactions committed since start",
                StorageStatistics::commits);
        counter(
                "coterie.storage.damaged.records",
                "Records with a wrong checksum",
                StorageStatistics::corruptRecords);
        counter(
                "coterie.storage.diverged.updates",
                "Merges that conflicted with the stored record",
                StorageStatistics::divergedUpdates);
        gauge(
                "coterie.storage.queued.updates",
                "Updates waiting for the writer",
                StorageStatistics::queuedUpdates);
        gauge(
                "coterie.storage.full.shards",
                "Shards that reject writes because the disk is full",
                shard -> shard.full() ? 1 : 0);
        gauge(
                "coterie.storage.stopped.shards",
                "Shards that stopped after a disk failure",
                shard -> shard.stopped() ? 1 : 0);
        meters.gauge(
                "coterie.storage.corrupt.shards",
                "Stopped shards whose files are corrupt or unreadable",
                () -> status.corruption().shards().size());
        meters.gauge(
                "coterie.storage.set.aside.shards",
                "Directories of corrupt shards that were set aside",
                () -> status.corruption().setAside().size());
        meters.gauge(
                "coterie.ready",
                "1 while the node can serve requests for values",
                () -> gate.notReadyReason() == null ? 1 : 0);
    }

    private void registerSlowReadMetrics() {
        meters.counter(
                "coterie.storage.deferred.reads",
                "Reads that were repeated after another thread had waited for the disk",
                () -> sum(latestStatistics, shard -> shard.slowReads().deferred()));
        meters.counter(
                "coterie.storage.blocking.reads",
                "Reads that could block the event loop; all reads from LMDB if mincore is forbidden",
                () -> sum(latestStatistics, shard -> shard.slowReads().blocking()));
        meters.counter(
                "coterie.storage.dropped.reads",
                "Reads that got no response because too many were waiting for the disk",
                () -> sum(latestStatistics, shard -> shard.slowReads().dropped()));
    }

    private void gauge(String name, String description, ToDoubleFunction<StorageStatistics> value) {
        meters.gauge(name, description, () -> sum(latestStatistics, value));
    }

    private void counter(
            String name, String description, ToDoubleFunction<StorageStatistics> value) {
        meters.counter(name, description, () -> sum(latestStatistics, value));
    }

    /** Returns the node's statistics. */
    public void node(HttpExchange exchange) {
        status.storage(shards ->
                repairRoutes.refresh(
                        exchange, () -> exchange.sendJson(200, node(exchange, shards))));
    }

    private NodeDocument node(HttpExchange exchange, List<StorageStatistics> shards) {
        long backupSeconds = backups.lastCompletionSeconds();
        return new NodeDocument(
                cluster.self().value(),
                status.version(),
                ProcessHandle.current().pid(),
                status.uptime().toSeconds(),
                gate.notReadyReason() == null,
                storage(shards),
                meter.responseCounts(),
                repairRoutes.hintTargets(),
                repairRoutes.unverified(),
                repairRoutes.antiEntropyDocument(),
                strongGauges.document(registry),
                status.corruption(),
                repairRoutes.scrubStatus(exchange),
                backupSeconds == 0 ? null : Instant.ofEpochSecond(backupSeconds).toString());
    }

    private static NodeDocument.Storage storage(List<StorageStatistics> shards) {
        return new NodeDocument.Storage(
                sum(shards, StorageStatistics::keys),
                sum(shards, StorageStatistics::usedBytes),
                sum(shards, StorageStatistics::mapBytes),
                sum(shards, StorageStatistics::reads),
                sum(shards, StorageStatistics::updates),
                sum(shards, StorageStatistics::commits),
                sum(shards, StorageStatistics::corruptRecords),
                sum(shards, StorageStatistics::divergedUpdates),
                shards.stream().anyMatch(StorageStatistics::full),
                shards.size(),
                sum(shards, StorageStatistics::reclaimableBytes));
    }

    private static long sum(
            List<StorageStatistics> shards, ToDoubleFunction<StorageStatistics> value) {
        return (long) shards.stream().mapToDouble(value).sum();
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

    /**
     * Returns the metrics in Prometheus text format. They are rendered on a worker thread, because
     * that takes a few milliseconds.
     */
    public void metrics(HttpExchange exchange) {
        status.storage(shards -> {
            latestStatistics = shards;
            repairRoutes.refresh(exchange, () -> scrape(exchange));
        });
    }

    private void scrape(HttpExchange exchange) {
        exchange.runBlocking(
                () -> metricsText().getBytes(StandardCharsets.UTF_8),
                text -> exchange.end(200, METRICS_TYPE, text));
    }

    /** A scrape fails if another one replaces the rows of a gauge meanwhile. */
    private synchronized String metricsText() {
        repairRoutes.publishGauges();
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        for (NodeId peer : cluster.metadata().membership().states().keySet()) {
            if (!peer.equals(cluster.self())) {
                rows.add(
                        MultiGauge.Row.of(
                                Tags.of("peer", peer.value()),
                                cluster,
                                view -> view.readLatencyNanos(peer) / 1e9));
            }
        }
        peerLatencies.register(rows);
        return registry.scrape();
    }
}
