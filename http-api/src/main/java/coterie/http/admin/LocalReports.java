package coterie.http.admin;

import coterie.advice.WriteSample;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.membership.ClusterChanges;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.status.Health;
import coterie.cluster.status.ReadCheckReport;
import coterie.console.MemberReports;
import coterie.console.RegionStatus;
import coterie.console.SafetyAssessment;
import coterie.console.SafetyReport;
import coterie.console.StorageReport;
import coterie.console.TrafficReport;
import coterie.console.UsageReport;
import coterie.document.ClusterDocument;
import coterie.document.HintsDocument;
import coterie.document.NodeDocument;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.ReadinessGate;
import coterie.http.protocol.Json;
import coterie.http.usage.RequestMeter;
import coterie.http.usage.SlowedMeter;
import coterie.http.usage.UsageMeter;
import coterie.node.status.NodeSnapshot;
import coterie.node.status.RepairService;
import coterie.ring.Key;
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
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Produces this node's reports when a member requests them. */
public record LocalReports(
        Vertx vertx,
        ClusterView cluster,
        ClusterChanges changes,
        NodeStatus status,
        RepairService repair,
        StrongKeys strongKeys,
        BackupSource backups,
        Supplier<List<WriteSample>> samples,
        ReadinessGate gate,
        RequestMeter meter,
        UsageMeter usage,
        AdmissionControl admission) {

    static final MemberReports.Topic<BucketNames> BUCKETS =
            new MemberReports.Topic<>("buckets", BucketNames.class);
    static final MemberReports.Topic<ReadCheckReport> READ_CHECKS =
            new MemberReports.Topic<>("read-checks", ReadCheckReport.class);
    static final MemberReports.Topic<WriteSample[]> SAMPLES =
            new MemberReports.Topic<>("samples", WriteSample[].class);

    /**
     * Limits ordinary and strong buckets separately, so that a report stays within its size limit.
     */
    static final int MAX_BUCKETS = 2_000;

    private static final long WARM_UP_DELAY_MILLIS = 10_000;

    /** The buckets in which a node has keys. */
    record BucketNames(List<String> ordinary, List<String> strong, boolean complete) {}

    public void registerWith(MemberReports reports) {
        reports.register(
                TrafficReport.TOPIC,
                () -> CompletableFuture.completedFuture(meter.trafficReport(status.uptime())));
        SlowedMeter slowed = new SlowedMeter();
        reports.register(
                UsageReport.TOPIC,
                () -> onWorker(() -> usage.report().withSlowed(slowed.report(admission::slowed))));
        reports.register(SafetyReport.TOPIC, this::safety);
        reports.register(StorageReport.TOPIC, this::storage);
        reports.register(SAMPLES, () -> onWorker(() -> samples.get().toArray(WriteSample[]::new)));
        reports.register(READ_CHECKS, this::readChecks);
        reports.register(BUCKETS, () -> fromDisk(this::buckets));
        vertx.setTimer(
                WARM_UP_DELAY_MILLIS + ThreadLocalRandom.current().nextLong(WARM_UP_DELAY_MILLIS),
                _ -> {
                    var _ = safety().thenCompose(report -> onWorker(() -> warmUp(report)));
                });
    }

    /**
     * Loads the code of {@code status}. Otherwise its first use would stall the event loops of all
     * members at the same moment, which no quorum hides.
     */
    private byte[] warmUp(SafetyReport report) {
        Json.createSerializers(NodeDocument.class, ClusterDocument.class);
        return Json.bytes(
                SafetyAssessment.of(
                        cluster.metadata().membership(),
                        new TreeSet<>(Set.of(1)),
                        new TreeMap<>(
                                Map.of(
                                        cluster.self(),
                                        MemberReports.roundTrip(SafetyReport.TOPIC, report))),
                        cluster::healthOf));
    }

    private <T> CompletableFuture<T> onWorker(Callable<T> work) {
        return vertx.executeBlocking(work, false).toCompletionStage().toCompletableFuture();
    }

    /** Fails at once on a hung disk, so that the other members' reports are not held up. */
    private <T> CompletableFuture<T> fromDisk(Callable<T> work) {
        return cluster.healthOf(cluster.self()) == Health.DISK_HUNG
                ? CompletableFuture.failedFuture(new IOException("the disk is hung"))
                : onWorker(work);
    }

    private BucketNames buckets() throws IOException {
        BackupSource.Buckets buckets = backups.buckets();
        return new BucketNames(
                buckets.ordinary().stream().limit(MAX_BUCKETS).toList(),
                buckets.strong().stream().limit(MAX_BUCKETS).toList(),
                Math.max(buckets.ordinary().size(), buckets.strong().size()) <= MAX_BUCKETS);
    }

    /** Ends on a worker, so that the report is not serialized on a shard. */
    private CompletableFuture<ReadCheckReport> readChecks() {
        CompletableFuture<ReadCheckReport> report = new CompletableFuture<>();
        repair.reportReadChecks(report::complete);
        return report.thenCompose(counts -> onWorker(() -> counts));
    }

    private CompletableFuture<NodeSnapshot> snapshot() {
        CompletableFuture<NodeSnapshot> snapshot = new CompletableFuture<>();
        repair.snapshot(snapshot::complete);
        return snapshot;
    }

    private CompletableFuture<StorageReport> storage() {
        return snapshot()
                .thenApply(node -> node.sum(StorageStatistics::keys))
                .thenCompose(keys ->
                        fromDisk(() ->
                                new StorageReport(
                                        status.version(),
                                        keys,
                                        status.diskBytes(),
                                        status.freeBytes())));
    }

    private CompletableFuture<SafetyReport> safety() {
        return snapshot().thenApply(this::safety);
    }

    private SafetyReport safety(NodeSnapshot node) {
        List<StorageStatistics> storage = node.storage();
        Map<Integer, Long> verifiedAtMillis = new TreeMap<>();
        node.sessions()
                .forEach(session ->
                        verifiedAtMillis.merge(
                                session.partition().value(),
                                session.verifiedAtMillis(),
                                Math::min));
        verifiedAtMillis.values().removeIf(millis -> millis == 0);
        ShardMap shards = new ShardMap(storage.size());
        Set<Integer> stopped =
                cluster.ring().partitioner().all().stream()
                        .filter(partition -> storage.get(shards.shardOf(partition)).stopped())
                        .map(PartitionId::value)
                        .collect(Collectors.toSet());
        return new SafetyReport(
                gate.closedReason() == null,
                node.isFull(),
                stopped,
                node.sum(StorageStatistics::divergedUpdates),
                HintsDocument.of(node).targets(),
                node.unverified(),
                verifiedAtMillis,
                node.antiEntropy(),
                strongKeys.strongStatus(),
                cluster.membersAwaitedForRollbackCheck().stream().map(NodeId::value).toList(),
                cluster.clockStatus(),
                RegionStatus.of(node, cluster, changes),
                status.corruption(),
                node.unrepairedRows(),
                node.scrub().lost().count(),
                storage.stream()
                        .flatMap(shard -> shard.mapsShortOfIdSpace().stream())
                        .map(Key::bucket)
                        .distinct()
                        .toList(),
                cluster.healthOf(cluster.self()),
                node.lag(),
                node.uncopied(),
                status.advice(),
                status.hasExpiredCertificate());
    }
}
