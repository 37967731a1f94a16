package coterie.server;

import coterie.console.MemberReports;
import coterie.console.MemberReports.MemberResponse;
import coterie.console.SafetyReport;
import coterie.http.document.CorruptionDocument;
import coterie.http.edge.ReadinessGate;
import coterie.replication.Node;
import coterie.replication.repair.CorruptShardRule;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.ShardMap;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Watches a node's shards, and applies the {@link CorruptShardRule} to the corrupt ones. */
final class CorruptionWatcher {

    private static final Logger LOG = LoggerFactory.getLogger(CorruptionWatcher.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final Duration REPORT_INTERVAL = Duration.ofMillis(250);

    /** How long a node that starts with a corrupt shard waits for peers before it serves. */
    private static final Duration READINESS_DELAY = Duration.ofSeconds(10);

    /** Exceeds the time for which a report is cached, so that a corrupt peer sees this one. */
    private static final Duration EXIT_DELAY = Duration.ofSeconds(6);

    private final Node node;
    private final ShardStores stores;
    private final Path directory;
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile boolean hasWaitedForPeers;

    CorruptionWatcher(Node node, ShardStores stores, ReadinessGate gate, Path directory) {
        this.node = node;
        this.stores = stores;
        this.directory = directory;
        var _ = gate.whenClosed(closed::countDown);
    }

    /** A node that is about to restart or exit should not attract clients. Thread-safe. */
    boolean delaysReadiness() {
        return !hasWaitedForPeers && !stores.corruption().shards().isEmpty();
    }

    /**
     * Blocks until there are shards to set aside, and returns them. Returns none if the node stops
     * first.
     *
     * @throws StartException if the node must exit instead
     */
    List<Integer> awaitShardsToSetAside() throws StartException, InterruptedException {
        Duration pause = Duration.ZERO;
        while (!closed.await(pause.toMillis(), TimeUnit.MILLISECONDS)) {
            stores.refreshSetAside();
            List<CorruptionDocument.Shard> corrupt = stores.corruption().shards();
            if (!corrupt.isEmpty() && maySetAside(corrupt)) {
                return corrupt.stream().map(CorruptionDocument.Shard::shard).toList();
            }
            pause = corrupt.isEmpty() || hasWaitedForPeers ? CHECK_INTERVAL : REPORT_INTERVAL;
        }
        return List.of();
    }

    private boolean maySetAside(List<CorruptionDocument.Shard> corrupt)
            throws StartException, InterruptedException {
        Map<NodeId, CorruptShardRule.PeerHealth> reports = gatherReports();
        TreeSet<NodeId> awaited = new TreeSet<>();
        for (CorruptionDocument.Shard shard : corrupt) {
            switch (CorruptShardRule.decide(
                    node.self(), describe(shard.shard()), node.metadata(), reports)) {
                case CorruptShardRule.SetAside _ -> {}
                case CorruptShardRule.Wait wait -> awaited.addAll(wait.peers());
                case CorruptShardRule.Stop stop -> throw prepareExit(shard, stop.reason());
            }
        }
        List<String> names = awaited.stream().map(NodeId::value).toList();
        if (!names.isEmpty()) {
            if (!names.equals(stores.corruption().waitsFor())) {
                LOG.warn(
                        "{} waits for {} to report whole copies before it refills a corrupt shard",
                        node.self(),
                        names);
            }
            hasWaitedForPeers = stores.uptime().compareTo(READINESS_DELAY) >= 0;
        }
        stores.setAwaitedPeers(names);
        return names.isEmpty();
    }

    private CorruptShardRule.CorruptShard describe(int shard) {
        ShardMap shards = new ShardMap(stores.engines().size());
        return new CorruptShardRule.CorruptShard(
                node.ring().partitioner().all().stream()
                        .filter(partition -> shards.shardOf(partition) == shard)
                        .toList(),
                Objects.requireNonNull(stores.engines().get(shard).corruption()).mayHoldOnlyCopy(),
                stores.setAsideCopies(shard));
    }

    private Map<NodeId, CorruptShardRule.PeerHealth> gatherReports() throws InterruptedException {
        var gathered =
                new LinkedBlockingQueue<
                        Supplier<SortedMap<NodeId, MemberResponse<SafetyReport>>>>();
        MemberReports.gather(node.reports(), node, SafetyReport.TOPIC, gathered::add);
        var responses = gathered.poll(LifecycleSteps.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        Map<NodeId, CorruptShardRule.PeerHealth> reports = new TreeMap<>();
        if (responses != null) {
            for (var response : responses.get().entrySet()) {
                SafetyReport report = response.getValue().report();
                if (report != null) {
                    reports.put(response.getKey(), health(response.getKey(), report));
                }
            }
        }
        return reports;
    }

    private static CorruptShardRule.PeerHealth health(NodeId peer, SafetyReport report) {
        return new CorruptShardRule.PeerHealth(
                !report.corruption().shards().isEmpty(),
                report.unverified().getOrDefault(peer.value(), Set.of()).stream()
                        .map(PartitionId::new)
                        .collect(Collectors.toSet()),
                report.ready()
                        && !report.health().isDiskUnusable()
                        && report.stoppedPartitions().isEmpty()
                        && report.strong().learningPartitions() == 0);
    }

    private StartException prepareExit(CorruptionDocument.Shard shard, String reason)
            throws InterruptedException {
        boolean isAlone = node.metadata().membership().states().size() == 1;
        stores.setAwaitedPeers(List.of());
        if (!isAlone) {
            var _ = closed.await(EXIT_DELAY.toMillis(), TimeUnit.MILLISECONDS);
        }
        Path file = directory.resolve(shard.file());
        return new StartException(
                "%s is corrupt: %s. %s".formatted(file, shard.problem(), reason)
                        + " Restore a backup. Or, to continue without this copy, move "
                        + file.getParent()
                        + (isAlone ? " and " + directory.resolve("coterie.lives") : "")
                        + " out of the data directory, and start the node again."
                        + (node.metadata().strong().isInUse()
                                ? " If strong keys then stay unavailable, see 'coterie accept-loss --help'."
                                : ""));
    }
}
