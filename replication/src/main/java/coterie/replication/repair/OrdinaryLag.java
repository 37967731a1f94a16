package coterie.replication.repair;

import coterie.cluster.environment.RepeatingTask;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.Lag;
import coterie.replication.replica.WriteRequest;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.HintBacklog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Knows which replicas may lack a shard's ordinary writes.
 *
 * <p>Hints and pending repairs record most of them. But a coordinator responds before all replicas
 * do, and may stop before it stores their hints. So after a start or a ring change, its peers lag
 * until they have been compared. It may also lose the hints with its disk, so the same holds for
 * the other regions when a member of this region returns, and for all peers when a fallback does.
 */
public final class OrdinaryLag {

    private static final long POLL_NANOS = 1_000_000_000L;

    private final ShardContext shard;
    private final AntiEntropy antiEntropy;
    private final Map<PartitionPeer, Long> uncomparedSinceNanos = new TreeMap<>();
    private final Map<PartitionPeer, Long> pendingSinceNanos = new TreeMap<>();

    /** For each partition, the time after which a comparison must begin in order to end its lag. */
    private final Map<PartitionId, Long> requiredAtNanos = new TreeMap<>();

    private final RepeatingTask polls;

    public OrdinaryLag(ShardContext shard, AntiEntropy antiEntropy) {
        this.shard = shard;
        this.polls =
                new RepeatingTask(
                        shard.environment(),
                        POLL_NANOS,
                        () -> !uncomparedSinceNanos.isEmpty(),
                        this::poll);
        this.antiEntropy = antiEntropy;
    }

    public void onMemberReachable(NodeId member) {
        if (shard.trust().takeFallbackUse(member)) {
            requireComparison();
        } else if (!shard.placement().isInOtherRegion(member)) {
            requireComparisonWithOtherRegions();
        }
    }

    public void requireComparisonWithOtherRegions() {
        antiEntropy.pairs().stream()
                .filter(pair -> shard.placement().isInOtherRegion(pair.peer()))
                .forEach(pair -> requireComparison(pair, 0));
    }

    /** Called at a start and after a ring change. */
    public void requireComparison() {
        uncomparedSinceNanos.keySet().retainAll(antiEntropy.pairs());
        antiEntropy.pairs().forEach(pair -> requireComparison(pair, 0));
    }

    private void requireComparison(PartitionPeer pair, long delayNanos) {
        if (shard.tracksLagOf(pair.peer()) && antiEntropy.pairs().contains(pair)) {
            long nowNanos = shard.environment().nanos();
            uncomparedSinceNanos.putIfAbsent(pair, nowNanos);
            requiredAtNanos.merge(
                    pair.partition(),
                    nowNanos + delayNanos,
                    (old, added) -> added - old > 0 ? added : old);
            polls.wake();
        }
    }

    /**
     * Requires new comparisons of a partition when a fallback delivers a hint. Earlier comparisons
     * could not cover a write that only fallbacks held. The new ones must begin after a delay, so
     * that this replica has stored the hint by then.
     */
    public void onHintReceived(NodeId from, WriteRequest.DeliverHint hint) {
        PartitionId partition = shard.rings().partitionOf(hint.key());
        if (!shard.placement().isReplica(partition, from, hint.record().replicaCount())) {
            for (NodeId peer : shard.placement().readReplicas(partition).nodes()) {
                requireComparison(new PartitionPeer(partition, peer), POLL_NANOS);
            }
        }
    }

    private void poll(Runnable onDone) {
        removeComparedPairs();
        // Hints go first, because a comparison would send the same records at a higher cost.
        Set<NodeId> hintTargets = new TreeSet<>();
        shard.engine().hintBacklogs().forEach(hints -> hintTargets.add(hints.target()));
        antiEntropy.compareNow(
                uncomparedSinceNanos.keySet().stream()
                        .filter(pair -> !hintTargets.contains(pair.peer()))
                        .toList());
        onDone.run();
    }

    private void removeComparedPairs() {
        uncomparedSinceNanos
                .keySet()
                .removeIf(pair -> {
                    RepairSession.Result session = antiEntropy.lastVerifiedSession(pair);
                    long requiredAt = Objects.requireNonNull(requiredAtNanos.get(pair.partition()));
                    return session != null && session.startedAtNanos() - requiredAt > 0;
                });
    }

    /**
     * Whether no member lags behind this shard. It is false while the shard's storage is stopped,
     * because its hints cannot be read.
     */
    public boolean isKnownToBeZero() {
        List<Lag> lags = new ArrayList<>();
        report(lags::add);
        return lags.isEmpty() && !shard.engine().isStopped();
    }

    public void report(Consumer<Lag> lags) {
        long nowNanos = shard.environment().nanos();
        removeComparedPairs();
        uncomparedSinceNanos.forEach((pair, since) ->
                lags.accept(Lag.ofNanos(pair.peer(), Lag.Kind.ORDINARY, nowNanos - since)));
        for (HintBacklog hints : shard.engine().hintBacklogs()) {
            long millis = shard.environment().wallMillis() - hints.oldestCreatedAtMillis();
            lags.accept(new Lag(hints.target().value(), Lag.Kind.RECORDED, Math.max(0, millis)));
        }
        // A pending repair has no stored time, so it ages from its first report.
        Set<PartitionPeer> lagging = new TreeSet<>();
        shard.trust()
                .unverified()
                .forEach((member, ids) ->
                        ids.forEach(
                                id -> lagging.add(new PartitionPeer(PartitionId.of(id), member))));
        pendingSinceNanos.keySet().retainAll(lagging);
        for (PartitionPeer pair : lagging) {
            long since = pendingSinceNanos.computeIfAbsent(pair, _ -> nowNanos);
            lags.accept(Lag.ofNanos(pair.peer(), Lag.Kind.RECORDED, nowNanos - since));
        }
        shard.trust()
                .unrecordedLaggingMembers()
                .forEach(member -> lags.accept(Lag.ofNanos(member, Lag.Kind.ORDINARY, 0)));
    }
}
