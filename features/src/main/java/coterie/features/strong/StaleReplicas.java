package coterie.features.strong;

import coterie.cluster.environment.Backoff;
import coterie.cluster.environment.RepeatingTask;
import coterie.cluster.register.Ballot;
import coterie.cluster.shard.PeerCall;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.Lag;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.StrongPlacement;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The replicas that may lack strong writes, by partition. It requests sweeps as soon as they
 * respond, until one that began after the last missed write has confirmed them.
 *
 * <p>Nothing is stored. Instead, all replicas count as stale after a start.
 */
final class StaleReplicas {

    private static final long POLL_NANOS = 250_000_000L;
    private static final Backoff RETRY_BACKOFF = new Backoff(POLL_NANOS, 60_000_000_000L);

    private final ShardContext shard;
    private final Consumer<PartitionId> sweeper;
    private final Map<PartitionId, Backlog> backlogs = new TreeMap<>();
    private final RepeatingTask polls;

    private final class Backlog {
        final Map<NodeId, Long> sinceNanos = new TreeMap<>();

        /** The replicas that have missed nothing since their current check began. */
        final Set<NodeId> beingChecked = new TreeSet<>();

        /**
         * The peers that have returned, and have yet to be sent the keys that changed meanwhile.
         */
        final Set<NodeId> catchingUp = new TreeSet<>();

        /** A key for which this node itself has missed a vote. */
        @Nullable Key missedKey;

        int pendingCalls;
        int failures;
        long notBeforeNanos = shard.environment().nanos();

        void confirm(NodeId replica) {
            if (beingChecked.remove(replica)) {
                sinceNanos.remove(replica);
                catchingUp.remove(replica);
            }
        }
    }

    StaleReplicas(ShardContext shard, Consumer<PartitionId> sweeper) {
        this.shard = shard;
        this.polls =
                new RepeatingTask(
                        shard.environment(), POLL_NANOS, () -> !backlogs.isEmpty(), this::poll);
        this.sweeper = sweeper;
    }

    /** Records that a replica, which may be this node, has missed a vote. */
    void add(Key key, NodeId replica, long sinceNanos) {
        Backlog backlog = mark(shard.rings().partitionOf(key), replica, sinceNanos);
        if (replica.equals(shard.self())) {
            backlog.missedKey = key;
        }
    }

    /** Records that a peer may lack any register that awaits a sweep here. */
    void add(PartitionId partition, NodeId peer) {
        if (peers(partition).contains(peer)) {
            var _ = mark(partition, peer, shard.environment().nanos());
        }
    }

    /** Records that the current sweep says nothing about the peer. */
    void onNotCompared(PartitionId partition, NodeId peer) {
        Backlog backlog = backlogs.get(partition);
        if (backlog != null) {
            backlog.beingChecked.remove(peer);
        }
    }

    void setCatchingUp(PartitionId partition, NodeId peer, boolean isCatchingUp) {
        Backlog backlog = backlogs.get(partition);
        if (backlog != null && isCatchingUp) {
            backlog.catchingUp.add(peer);
        } else if (backlog != null) {
            backlog.catchingUp.remove(peer);
        }
    }

    boolean isCatchingUp(PartitionId partition, NodeId peer) {
        Backlog backlog = backlogs.get(partition);
        return backlog != null && backlog.catchingUp.contains(peer);
    }

    /** Called for every vote, so it builds no list. */
    boolean mayMissVotes(PartitionId partition) {
        if (backlogs.containsKey(partition)) {
            return true;
        }
        for (NodeId replica : replicas(partition)) {
            if (!replica.equals(shard.self()) && !shard.isResponsive(replica)) {
                return true;
            }
        }
        return false;
    }

    void addAllPeers(PartitionId partition) {
        peers(partition).forEach(peer -> add(partition, peer));
    }

    private Backlog mark(PartitionId partition, NodeId replica, long sinceNanos) {
        Backlog backlog = backlogs.computeIfAbsent(partition, _ -> new Backlog());
        backlog.sinceNanos.merge(
                replica, sinceNanos, (old, added) -> added - old < 0 ? added : old);
        backlog.beingChecked.remove(replica);
        polls.wake();
        return backlog;
    }

    /** The other replicas, or none if this node is not a replica. */
    private List<NodeId> peers(PartitionId partition) {
        return replicas(partition).stream()
                .filter(replica -> !replica.equals(shard.self()))
                .toList();
    }

    private List<NodeId> replicas(PartitionId partition) {
        if (!shard.rings().metadata().strong().hasReplicaCount()) {
            return List.of();
        }
        List<NodeId> replicas = StrongPlacement.acceptorSet(shard, partition).members();
        return replicas.contains(shard.self()) ? replicas : List.of();
    }

    void resetBackoff() {
        for (Backlog backlog : backlogs.values()) {
            backlog.failures = 0;
            backlog.notBeforeNanos = shard.environment().nanos();
        }
    }

    void onSweepStarted(PartitionId partition) {
        Backlog backlog = backlogs.get(partition);
        if (backlog != null) {
            backlog.beingChecked.addAll(peers(partition));
        }
    }

    /** Called when a sweep has ended its comparisons. The unconfirmed peers have been added. */
    void onCompared(PartitionId partition) {
        Backlog backlog = backlogs.get(partition);
        if (backlog != null) {
            peers(partition).forEach(backlog::confirm);
            backlog.notBeforeNanos =
                    shard.environment().nanos() + RETRY_BACKOFF.maxDelayNanos(backlog.failures);
            if (backlog.sinceNanos.keySet().stream().anyMatch(shard::isResponsive)) {
                backlog.failures++;
            }
        }
    }

    private void poll(Runnable onDone) {
        if (StrongPlacement.isRingSettled(shard)) {
            new TreeMap<>(backlogs).forEach(this::poll);
        }
        onDone.run();
    }

    private void poll(PartitionId partition, Backlog backlog) {
        List<NodeId> peers = peers(partition);
        backlog.sinceNanos
                .keySet()
                .removeIf(replica ->
                        replica.equals(shard.self()) ? peers.isEmpty() : !peers.contains(replica));
        if (backlog.sinceNanos.isEmpty()) {
            backlogs.remove(partition);
        } else if (backlog.pendingCalls == 0
                && shard.environment().nanos() - backlog.notBeforeNanos >= 0) {
            for (NodeId peer : peers) {
                if (backlog.sinceNanos.containsKey(peer) && shard.isResponsive(peer)) {
                    sweepIfReady(partition, backlog, peer);
                }
            }
            Key missedKey = backlog.missedKey;
            if (missedKey != null
                    && backlog.sinceNanos.containsKey(shard.self())
                    && peers.stream().allMatch(shard::isResponsive)) {
                handOver(partition, backlog, missedKey);
            }
        }
    }

    /** A peer can take hours to refill its disk, so a failed sweep is not repeated blindly. */
    private void sweepIfReady(PartitionId partition, Backlog backlog, NodeId peer) {
        if (backlog.failures == 0) {
            sweeper.accept(partition);
            return;
        }
        // Only a complete replica replies with the root of its tree.
        call(
                backlog,
                peer,
                id -> new RegisterRequest.TreeNode(id, shard.epoch(), partition, 0, 0),
                () -> sweeper.accept(partition));
    }

    /** A sweep finds only what others lack, so the peers must sweep for this node. */
    private void handOver(PartitionId partition, Backlog backlog, Key missedKey) {
        backlog.beingChecked.add(shard.self());
        Set<NodeId> remaining = new TreeSet<>(peers(partition));
        var ballots = new TreeMap<>(Map.of(missedKey, Ballot.NONE));
        for (NodeId peer : peers(partition)) {
            call(
                    backlog,
                    peer,
                    id -> new RegisterRequest.Compare(id, shard.epoch(), partition, ballots),
                    () -> {
                        if (remaining.remove(peer) && remaining.isEmpty()) {
                            backlog.confirm(shard.self());
                        }
                    });
        }
    }

    /** Receives {@link #handOver}. A sweep never sends an empty ballot. */
    void onCompareRequest(NodeId from, RegisterRequest.Compare request) {
        if (request.ballots().containsValue(Ballot.NONE)) {
            add(request.partition(), from);
        }
    }

    /** After a failure, a later poll repeats the call. */
    private <R extends RegisterReply> void call(
            Backlog backlog,
            NodeId peer,
            LongFunction<RegisterRequest<R>> request,
            Runnable onReply) {
        backlog.pendingCalls++;
        new PeerCall(shard, peer, Proposers.BACKGROUND_TIMEOUT_NANOS)
                .send(
                        request,
                        _ -> {
                            backlog.pendingCalls--;
                            onReply.run();
                        },
                        _ -> backlog.pendingCalls--);
    }

    void report(Consumer<Lag> lags) {
        long nowNanos = shard.environment().nanos();
        for (Backlog backlog : backlogs.values()) {
            backlog.sinceNanos.forEach((replica, since) ->
                    lags.accept(Lag.ofNanos(replica, Lag.Kind.STRONG, nowNanos - since)));
        }
    }
}
