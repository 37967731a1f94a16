package coterie.http.admin;

import static java.util.Objects.requireNonNull;

import coterie.cluster.api.StrongKeys;
import coterie.cluster.membership.ClusterChanges;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.status.Health;
import coterie.cluster.status.Lag;
import coterie.console.RegionStatus;
import coterie.document.HintsDocument;
import coterie.document.HintsDocument.Target;
import coterie.http.edge.ReadinessGate;
import coterie.http.protocol.Json;
import coterie.node.status.NodeSnapshot;
import coterie.ring.NodeId;
import coterie.storage.StorageStatistics;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The metrics of this node's status. Each scrape derives them from one snapshot. Thread-safe. */
public final class NodeGauges {

    private final ClusterView cluster;
    private final ClusterChanges changes;
    private final PrometheusMeterRegistry registry;
    private final Meters meters;
    private final List<Runnable> rowUpdates = new ArrayList<>();
    private volatile @Nullable Scrape latest;

    /** What one scrape shows. The keys of the maps are the values of a tag. */
    private record Scrape(
            NodeSnapshot node,
            int untrustedTrees,
            Map<String, NodeId> peers,
            Map<String, Target> hints,
            Map<String, RegionStatus> regions) {}

    /** A tag whose values change at run time, and the subject of each value. */
    private record Rows<T>(String tag, Function<Scrape, Map<String, T>> subjects) {}

    public NodeGauges(
            ClusterView cluster,
            ClusterChanges changes,
            NodeStatus status,
            StrongKeys strongKeys,
            ReadinessGate gate,
            PrometheusMeterRegistry registry) {
        this.cluster = cluster;
        this.changes = changes;
        this.registry = registry;
        this.meters = new Meters(registry);
        registerHealth(status, gate);
        registerStorage();
        registerRepair();
        registerRegions();
        registerStrongKeys(strongKeys);
    }

    /**
     * Returns all metrics in Prometheus text format. A scrape fails if another one replaces the
     * rows of a gauge meanwhile, so they take turns.
     */
    synchronized String scrape(NodeSnapshot node, int untrustedTrees) {
        Map<String, NodeId> peers = new HashMap<>();
        Map<String, Target> hints = new HashMap<>();
        Map<String, RegionStatus> regions = new HashMap<>();
        for (NodeId member : cluster.metadata().membership().states().keySet()) {
            if (!member.equals(cluster.self())) {
                peers.put(member.value(), member);
                hints.put(member.value(), new Target(member.value(), 0, 0, 0));
            }
        }
        // A former member keeps its rows while hints for it remain.
        HintsDocument.of(node).targets().forEach(target -> hints.put(target.target(), target));
        RegionStatus.of(node, cluster, changes)
                .forEach(region -> regions.put(region.name(), region));
        latest = new Scrape(node, untrustedTrees, peers, hints, regions);
        rowUpdates.forEach(Runnable::run);
        return registry.scrape();
    }

    /** How often an event has occurred since the start. */
    long count(String event) {
        FunctionCounter counter =
                registry.find("coterie.events").tag("event", event).functionCounter();
        return counter == null ? 0 : (long) counter.count();
    }

    private void registerHealth(NodeStatus status, ReadinessGate gate) {
        meters.gauge(
                "coterie.ready",
                "1 while the node can serve requests for values",
                () -> gate.notReadyReason() == null ? 1 : 0);
        for (Health health : Health.values()) {
            meters.gauge(
                    "coterie.health",
                    "1 for the node's current health, and 0 for the other states",
                    () -> cluster.healthOf(cluster.self()) == health ? 1 : 0,
                    "state",
                    Json.enumLabel(health));
        }
        gauge(
                "coterie.peer.latency.seconds",
                "The estimated 95th percentile of reads from a peer; 0 if disconnected",
                new Rows<>("peer", Scrape::peers),
                peer -> cluster.readLatencyNanos(peer) / 1e9);
        meters.gauge(
                "coterie.storage.corrupt.shards",
                "Stopped shards whose files are corrupt or unreadable",
                () -> status.corruption().shards().size());
        meters.gauge(
                "coterie.storage.set.aside.shards",
                "Directories of corrupt shards that were set aside",
                () -> status.corruption().setAside().size());
        shardGauge(
                "coterie.storage.full.shards",
                "Shards that reject writes because the disk is full",
                shard -> shard.full() ? 1 : 0);
        shardGauge(
                "coterie.storage.stopped.shards",
                "Shards that stopped after a disk failure",
                shard -> shard.stopped() ? 1 : 0);
    }

    private void registerStorage() {
        shardGauge(
                "coterie.storage.keys", "Records, including tombstones", StorageStatistics::keys);
        shardGauge(
                "coterie.storage.tombstones",
                "Records that await a purge, as of the last flush",
                StorageStatistics::tombstones);
        shardGauge(
                "coterie.storage.used.bytes",
                "Bytes of pages in use",
                StorageStatistics::usedBytes);
        shardGauge(
                "coterie.storage.reclaimable.bytes",
                "Bytes of free pages, which a compaction would return to the disk",
                StorageStatistics::reclaimableBytes);
        shardGauge(
                "coterie.storage.map.bytes",
                "The size of LMDB's memory maps",
                StorageStatistics::mapBytes);
        shardGauge(
                "coterie.storage.queued.updates",
                "Updates waiting for the writer",
                StorageStatistics::queuedUpdates);
        shardCounter("coterie.storage.reads", "Reads served since start", StorageStatistics::reads);
        shardCounter(
                "coterie.storage.updates",
                "Updates made durable since start",
                StorageStatistics::updates);
        shardCounter(
                "coterie.storage.commits",
                "Transactions committed since start",
                StorageStatistics::commits);
        shardCounter(
                "coterie.storage.damaged.records",
                "Records with a wrong checksum",
                StorageStatistics::corruptRecords);
        shardCounter(
                "coterie.storage.diverged.updates",
                "Merges that conflicted with the stored record",
                StorageStatistics::divergedUpdates);
        shardCounter(
                "coterie.storage.deferred.reads",
                "Reads that were repeated after another thread had waited for the disk",
                shard -> shard.slowReads().deferred());
        shardCounter(
                "coterie.storage.blocking.reads",
                "Reads that could block the event loop; all reads from LMDB if mincore is forbidden",
                shard -> shard.slowReads().blocking());
        shardCounter(
                "coterie.storage.dropped.reads",
                "Reads that got no response because too many were waiting for the disk",
                shard -> shard.slowReads().dropped());
    }

    private void registerRepair() {
        Rows<Target> targets = new Rows<>("target", Scrape::hints);
        gauge("coterie.hints", "Hints held, by target", targets, Target::hints);
        gauge("coterie.hints.bytes", "Bytes of hints, by target", targets, Target::bytes);
        gauge(
                "coterie.hints.oldest.age.seconds",
                "The age of the oldest hint, by target",
                targets,
                Target::oldestAgeSeconds);
        gauge(
                "coterie.unverified.partitions",
                "Pairs of node and partition that await anti-entropy repair",
                node -> node.unverified().values().stream().mapToInt(Set::size).sum());
        gauge(
                "coterie.anti.entropy.oldest.verified.age.seconds",
                "The time since the oldest successful anti-entropy repair",
                node -> node.ageMillis(node.verification().oldestAtMillis()) / 1e3);
        gauge(
                "coterie.anti.entropy.never.verified",
                "Pairs of partition and peer not yet compared since startup",
                node -> node.verification().pending());
        meters.gauge(
                "coterie.anti.entropy.untrusted.trees",
                "Partitions whose Merkle trees must be rebuilt",
                fromLatest(Scrape::untrustedTrees));
        gauge(
                "coterie.background.bytes.per.second",
                "The current rate limit of background work",
                NodeSnapshot::backgroundBytesPerSecond);
        gauge(
                "coterie.storage.unrepaired.rows",
                "Corrupt rows that are not repaired yet",
                NodeSnapshot::unrepairedRows);
        gauge(
                "coterie.scrub.last.timestamp.seconds",
                "When the last scrub finished; 0 if none has since start",
                node -> node.scrub().finishedAtMillis() / 1e3);
    }

    private void registerRegions() {
        Rows<RegionStatus> regions = new Rows<>("region", Scrape::regions);
        gauge("coterie.region.members", "Members, by region", regions, RegionStatus::members);
        gauge(
                "coterie.region.reachable.members",
                "Members that this node reaches, by region",
                regions,
                RegionStatus::reachable);
        gauge("coterie.region.voters", "Voters, by region", regions, RegionStatus::voters);
        gauge(
                "coterie.region.oldest",
                "1 for the oldest region, and 0 for the others",
                regions,
                region -> cluster.ring().regions().indexOf(region.name()) == 0 ? 1 : 0);
        gauge(
                "coterie.region.lag.seconds",
                "For how long this node has known that a region may lack writes of keys",
                regions,
                this::lagSeconds);
        gauge(
                "coterie.region.oldest.hint.age.seconds",
                "The age of the oldest hint, by the target's region",
                regions,
                RegionStatus::oldestHintSeconds);
        gauge(
                "coterie.region.oldest.repair.age.seconds",
                "The time since the oldest anti-entropy repair, by the peer's region; NaN until all"
                        + " have run",
                regions,
                region -> region.neverRepaired() > 0 ? Double.NaN : region.oldestRepairSeconds());
    }

    private long lagSeconds(RegionStatus region) {
        Map<String, List<NodeId>> members = cluster.metadata().membership().membersByRegion();
        return Lag.longestSeconds(
                requireNonNull(latest).node.lag().lags(),
                members.getOrDefault(region.name(), List.of()));
    }

    private void registerStrongKeys(StrongKeys keys) {
        meters.gauge(
                "coterie.strong.waiting.keys",
                "Keys whose requests wait for more replicas",
                () -> keys.strongStatus().waitingKeys());
        meters.gauge(
                "coterie.strong.unrepaired.keys",
                "Keys that the last sweep could not repair",
                () -> keys.strongStatus().unrepairedKeys());
        meters.gauge(
                "coterie.strong.learning.partitions",
                "Partitions whose keys remain to be fetched",
                () -> keys.strongStatus().learningPartitions());
        meters.gauge(
                "coterie.strong.lost.partitions",
                "Partitions with too few remaining replicas",
                () -> keys.strongStatus().lostPartitions());
    }

    private void shardGauge(String name, String help, ToLongFunction<StorageStatistics> figure) {
        gauge(name, help, node -> node.sum(figure));
    }

    private void shardCounter(String name, String help, ToLongFunction<StorageStatistics> figure) {
        meters.counter(name, help, fromLatest(scrape -> scrape.node.sum(figure)));
    }

    private void gauge(String name, String help, ToDoubleFunction<NodeSnapshot> value) {
        meters.gauge(name, help, fromLatest(scrape -> value.applyAsDouble(scrape.node)));
    }

    private <T> void gauge(String name, String help, Rows<T> rows, ToDoubleFunction<T> value) {
        MultiGauge gauge = meters.multiGauge(name, help);
        Supplier<Map<String, T>> subjects = () -> rows.subjects.apply(requireNonNull(latest));
        // Micrometer holds a row's object weakly, and rowUpdates keeps this one.
        Function<String, MultiGauge.Row<?>> row =
                tag ->
                        MultiGauge.Row.of(
                                Tags.of(rows.tag, tag),
                                subjects,
                                all -> value.applyAsDouble(requireNonNull(all.get().get(tag))));
        rowUpdates.add(() -> gauge.register(subjects.get().keySet().stream().map(row).toList()));
    }

    private DoubleSupplier fromLatest(ToDoubleFunction<Scrape> value) {
        return () -> {
            Scrape scrape = latest;
            return scrape == null ? 0 : value.applyAsDouble(scrape);
        };
    }
}
