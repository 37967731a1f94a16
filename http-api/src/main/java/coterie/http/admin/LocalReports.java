package coterie.http.admin;

import coterie.advice.WriteSample;
import coterie.console.MemberReports;
import coterie.console.SafetyReport;
import coterie.console.StorageReport;
import coterie.console.TrafficReport;
import coterie.http.edge.ReadinessGate;
import coterie.http.edge.RequestMeter;
import coterie.replication.api.StrongKeys;
import coterie.replication.membership.ClusterView;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.ShardMap;
import coterie.storage.StorageStatistics;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Produces this node's reports when a member requests them. */
public record LocalReports(
        Vertx vertx,
        ClusterView cluster,
        NodeStatus status,
        RepairStatus repairStatus,
        StrongKeys strong,
        BackupSource backups,
        Supplier<List<WriteSample>> samples,
        ReadinessGate gate,
        RequestMeter meter,
        RepairRoutes repair) {

    static final MemberReports.Topic<BucketNames> BUCKETS =
            new MemberReports.Topic<>("buckets", BucketNames.class);
    static final MemberReports.Topic<WriteSample[]> SAMPLES =
            new MemberReports.Topic<>("samples", WriteSample[].class);

    /** Of each kind, so that a report stays within its limit. */
    static final int MAX_BUCKETS = 2_000;

    /** The buckets in which a node has keys. */
    record BucketNames(List<String> ordinary, List<String> strong, boolean complete) {}

    public void offerTo(MemberReports reports) {
        reports.offer(
                TrafficReport.TOPIC,
                () -> CompletableFuture.completedFuture(meter.load(status.uptime())));
        reports.offer(SafetyReport.TOPIC, this::safety);
        reports.offer(StorageReport.TOPIC, this::storage);
        reports.offer(SAMPLES, () -> onWorker(() -> samples.get().toArray(WriteSample[]::new)));
        reports.offer(BUCKETS, () -> onWorker(this::buckets));
    }

    private <T> CompletableFuture<T> onWorker(Callable<T> work) {
        return vertx.executeBlocking(work, false).toCompletionStage().toCompletableFuture();
    }

    private BucketNames buckets() throws IOException {
        BackupSource.Buckets all = backups.buckets();
        return new BucketNames(
                all.ordinary().stream().limit(MAX_BUCKETS).toList(),
                all.strong().stream().limit(MAX_BUCKETS).toList(),
                Math.max(all.ordinary().size(), all.strong().size()) <= MAX_BUCKETS);
    }

    private CompletableFuture<StorageReport> storage() {
        CompletableFuture<Long> keys = new CompletableFuture<>();
        status.storage(
                shards -> keys.complete(shards.stream().mapToLong(StorageStatistics::keys).sum()));
        return keys.thenCompose(count ->
                onWorker(() ->
                        new StorageReport(
                                status.version(), count, status.diskBytes(), status.freeBytes())));
    }

    private CompletableFuture<SafetyReport> safety() {
        CompletableFuture<List<StorageStatistics>> storage = new CompletableFuture<>();
        CompletableFuture<RepairStatus.Comparisons> comparisons = new CompletableFuture<>();
        status.storage(storage::complete);
        repairStatus.comparisons(comparisons::complete);
        return storage.thenCombine(comparisons, this::safety);
    }

    private SafetyReport safety(
            List<StorageStatistics> storage, RepairStatus.Comparisons comparisons) {
        Map<Integer, Long> compared = new TreeMap<>();
        comparisons
                .exchanges()
                .forEach(one ->
                        compared.merge(one.partition().value(), one.verifiedAtMillis(), Math::min));
        compared.values().removeIf(millis -> millis == 0);
        ShardMap shards = new ShardMap(storage.size());
        Set<Integer> stopped =
                cluster.ring().partitioner().all().stream()
                        .filter(partition -> storage.get(shards.shardOf(partition)).stopped())
                        .map(PartitionId::value)
                        .collect(Collectors.toSet());
        return new SafetyReport(
                gate.isOpen(),
                storage.stream().anyMatch(StorageStatistics::full),
                stopped,
                storage.stream().mapToLong(StorageStatistics::divergedUpdates).sum(),
                repair.targets(),
                repair.unverifiedByMember(),
                compared,
                repairStatus.antiEntropy(),
                strong.strongStatus(),
                cluster.awaitedMembers().stream().map(NodeId::value).toList(),
                cluster.clockStatus());
    }
}
