package coterie.node;

import coterie.cluster.message.NodeMessage.HealthMessage;
import coterie.cluster.message.NodeMessage.HealthMessage.HealthReport;
import coterie.cluster.message.NodeMessage.HealthMessage.SlowRequestReport;
import coterie.cluster.message.NodeMessage.HealthMessage.StopAcknowledged;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.Health;
import coterie.cluster.status.SlowRequest;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Determines this node's {@link Health}, tells the other members, and remembers what they report. A
 * report expires unless it is repeated, so a lost message cannot exclude a member for long.
 *
 * <p>Runs on the first shard's mailbox. Only the queries may be called from any thread.
 */
final class HealthMonitor {

    private static final long REPORT_LIFETIME_NANOS = 4 * DiskMonitor.CHECK_INTERVAL_NANOS;
    private static final long START_POLL_NANOS = 20_000_000L;

    /** An isolated node never gets a ring lease, but must not count as starting for ever. */
    private static final long START_TIMEOUT_NANOS = 5_000_000_000L;

    /** How long a stopping node waits for a member that does not respond. */
    static final long STOP_TIMEOUT_NANOS = 1_000_000_000L;

    private final Node node;
    private final Shards shards;
    private final ShardContext shard;
    private final DiskMonitor disk;
    private final Map<NodeId, ReceivedReport> reports = new TreeMap<>();
    private final Set<NodeId> awaitedForStop = new TreeSet<>();
    private Health lifecycle = Health.HEALTHY;
    private @Nullable Runnable onStopAcknowledged;
    private volatile Map<NodeId, Health> unhealthyMembers = new TreeMap<>();
    private volatile Map<NodeId, Long> readLatencies = new TreeMap<>();
    private volatile boolean areMostDisksUnusable;
    private volatile Consumer<SlowRequest> slowRequestListener = _ -> {};

    private record ReceivedReport(HealthReport report, long receivedNanos) {}

    HealthMonitor(Node node, Shards shards) {
        this.node = node;
        this.shards = shards;
        this.shard = shards.first().context();
        this.disk = new DiskMonitor(shard.engine()::probeDisk);
    }

    Health healthOf(NodeId member) {
        return unhealthyMembers.getOrDefault(member, Health.HEALTHY);
    }

    /** See {@link Node#routingHealthOf}. */
    Health routingHealthOf(NodeId member) {
        return areMostDisksUnusable ? Health.HEALTHY : healthOf(member);
    }

    long readLatencyNanos(NodeId peer) {
        return readLatencies.getOrDefault(peer, 0L);
    }

    void setSlowRequestListener(Consumer<SlowRequest> listener) {
        slowRequestListener = listener;
    }

    void report(SlowRequest request) {
        SlowRequestReport report = new SlowRequestReport(shard.epoch(), request);
        peers().forEach(peer -> shard.environment().send(peer, report));
    }

    void start() {
        pollWhileStarting(shard.environment().nanos() + START_TIMEOUT_NANOS);
        scheduleCheck();
    }

    private void pollWhileStarting(long deadline) {
        if (lifecycle == Health.STOPPING) {
            return;
        }
        boolean isStarting =
                node.awaitsMigration()
                        || (!(shard.mayServeStrict() && shard.isRollbackCheckDone())
                                && shard.environment().nanos() - deadline < 0);
        lifecycle = isStarting ? Health.STARTING : Health.HEALTHY;
        updateOwnHealth(false);
        if (isStarting) {
            shard.environment().schedule(START_POLL_NANOS, () -> pollWhileStarting(deadline));
        }
    }

    private void scheduleCheck() {
        shard.environment().scheduleAligned(DiskMonitor.CHECK_INTERVAL_NANOS, this::check);
    }

    private void check() {
        long now = shard.environment().nanos();
        reports.entrySet().stream()
                .filter(entry -> now - entry.getValue().receivedNanos() > REPORT_LIFETIME_NANOS)
                .map(Map.Entry::getKey)
                .toList()
                .forEach(this::forget);
        readLatencies =
                peers().collect(Collectors.toMap(peer -> peer, shard.peers()::hedgeDelayNanos));
        disk.check(medianPeerSyncNanos());
        updateOwnHealth(isWorthReporting());
        scheduleCheck();
    }

    /** Regions may have different hardware. Without a peer to compare with, no disk is slow. */
    private long medianPeerSyncNanos() {
        long[] sorted =
                peers().filter(peer ->
                                shard.isReachable(peer) && !shard.placement().isInOtherRegion(peer))
                        .map(reports::get)
                        .mapToLong(received ->
                                received == null ? 0 : received.report().syncMillis() * 1_000_000L)
                        .sorted()
                        .toArray();
        return sorted.length == 0 ? Long.MAX_VALUE : sorted[sorted.length / 2];
    }

    /** The connected members. */
    private Stream<NodeId> peers() {
        return node.metadata().membership().states().keySet().stream()
                .filter(member -> !member.equals(node.self()) && shard.canSendTo(member));
    }

    private Health ownHealth() {
        if (lifecycle == Health.STOPPING) {
            return lifecycle;
        }
        // A corrupt shard says nothing about the others, which peers should keep using.
        boolean hasFailedShard =
                shards.stream()
                        .map(each -> each.context().engine())
                        .anyMatch(engine -> engine.isStopped() && engine.corruption() == null);
        if (hasFailedShard) {
            return Health.DISK_FAILED;
        }
        if (disk.health().isDiskFault()) {
            return disk.health();
        }
        if (lifecycle == Health.STARTING) {
            return lifecycle;
        }
        if (shards.stream().anyMatch(each -> each.context().engine().isFull())) {
            return Health.DISK_FULL;
        }
        return isCutOff() ? Health.CUT_OFF : Health.HEALTHY;
    }

    /** Nodes without data do not count, because no request needs them. */
    private boolean isCutOff() {
        Membership membership = node.metadata().membership();
        String region = membership.regionOf(node.self());
        int balance = 0;
        for (Member member : membership.ring().members(region)) {
            if (member.canOwnPartitions()) {
                balance += shard.isReachable(member.id()) ? 1 : -1;
            }
        }
        return balance < 0;
    }

    void onReachabilityChanged() {
        updateOwnHealth(false);
    }

    /** A healthy node's sync time matters only if it can clear a peer of being slow. */
    private boolean isWorthReporting() {
        return ownHealth() != Health.HEALTHY
                || disk.syncNanos() >= DiskMonitor.SLOW_SYNC_NANOS / DiskMonitor.SLOW_FACTOR;
    }

    private void updateOwnHealth(boolean repeatsReport) {
        if (setHealth(node.self(), ownHealth()) || repeatsReport) {
            peers().forEach(this::sendReport);
        }
    }

    private void sendReport(NodeId peer) {
        shard.environment()
                .send(
                        peer,
                        new HealthReport(
                                shard.epoch(),
                                healthOf(node.self()),
                                Math.clamp(disk.syncNanos() / 1_000_000, 0, Integer.MAX_VALUE)));
    }

    /** Returns whether the health has changed. */
    private boolean setHealth(NodeId member, Health health) {
        if (health == healthOf(member)) {
            return false;
        }

        Map<NodeId, Health> updated = new TreeMap<>(unhealthyMembers);
        updated.put(member, health);
        updated.remove(member, Health.HEALTHY);
        areMostDisksUnusable =
                2 * updated.values().stream().filter(Health::isDiskUnusable).count()
                        > node.metadata().membership().states().size();
        unhealthyMembers = updated;
        node.onHealthChanged(member, health);
        return true;
    }

    void onMessage(NodeId from, HealthMessage message) {
        switch (message) {
            case HealthReport report -> {
                reports.put(from, new ReceivedReport(report, shard.environment().nanos()));
                setHealth(from, report.health());
                if (report.health() == Health.STOPPING) {
                    onceDrained(() ->
                            shard.environment().send(from, new StopAcknowledged(shard.epoch())));
                }
            }
            case SlowRequestReport report -> slowRequestListener.accept(report.request());
            case StopAcknowledged _ -> stopAwaiting(from);
        }
    }

    void onConnected(NodeId peer) {
        if (isWorthReporting()) {
            peers().filter(peer::equals).forEach(this::sendReport);
        }
    }

    void onDisconnected(NodeId peer) {
        forget(peer);
        stopAwaiting(peer);
    }

    private void forget(NodeId peer) {
        reports.remove(peer);
        setHealth(peer, Health.HEALTHY);
    }

    /** See {@link Node#beginStop}. */
    void beginStop(Runnable onDrained) {
        lifecycle = Health.STOPPING;
        onStopAcknowledged = () -> onceDrained(onDrained);
        peers().filter(shard::isReachable).forEach(awaitedForStop::add);
        updateOwnHealth(true);
        shard.environment()
                .schedule(awaitedForStop.isEmpty() ? 0 : STOP_TIMEOUT_NANOS, this::continueStop);
    }

    private void stopAwaiting(NodeId peer) {
        if (awaitedForStop.remove(peer) && awaitedForStop.isEmpty()) {
            continueStop();
        }
    }

    private void continueStop() {
        Runnable next = onStopAcknowledged;
        onStopAcknowledged = null;
        if (next != null) {
            next.run();
        }
    }

    /** Runs the task once every shard has completed the requests that are now in flight. */
    private void onceDrained(Runnable task) {
        List<Shard> pending = new ArrayList<>(shards.stream().toList());
        Consumer<Shard> onDrained =
                drained -> {
                    if (pending.remove(drained) && pending.isEmpty()) {
                        task.run();
                    }
                };
        shards.postToAll(each ->
                each.context()
                        .requestLimiter()
                        .onceDrained(() -> shards.first().post(() -> onDrained.accept(each))));
    }
}
