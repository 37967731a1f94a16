package coterie.features.strong;

import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.Lag;
import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Follows up on this shard's proposals that were chosen without the vote of some replica.
 *
 * <p>That happens in a healthy cluster too, when proposers compete. Each key therefore gets one
 * cheap repair of its own, before it is left to {@link StaleReplicas}, which sweeps its partition.
 */
final class MissedVotes {

    static final int MAX_KEYS = 128;

    /** Lets late votes arrive, and limits the repairs of a busy key. */
    private static final long DELAY_NANOS = 500_000_000L;

    private final ShardContext shard;
    private final RegisterRepair repair;
    private final StaleReplicas staleReplicas;
    private final Map<Key, Map<NodeId, Long>> waiting = new LinkedHashMap<>();
    private final Map<Key, Map<NodeId, Long>> inRepair = new LinkedHashMap<>();

    MissedVotes(ShardContext shard, RegisterRepair repair, StaleReplicas staleReplicas) {
        this.shard = shard;
        this.repair = repair;
        this.staleReplicas = staleReplicas;
    }

    void add(Key key, NodeId replica, long sentAtNanos) {
        if (!repair.canRepair(replica)
                || (waiting.size() == MAX_KEYS && !waiting.containsKey(key))) {
            staleReplicas.add(key, replica, sentAtNanos);
            return;
        }
        if (waiting.isEmpty() && inRepair.isEmpty()) {
            shard.environment().schedule(DELAY_NANOS, this::repairWaitingKeys);
        }
        waiting.computeIfAbsent(key, _ -> new LinkedHashMap<>()).putIfAbsent(replica, sentAtNanos);
    }

    private void repairWaitingKeys() {
        inRepair.putAll(waiting);
        waiting.clear();
        for (Key key : List.copyOf(inRepair.keySet())) {
            long _ = shard.budget().spendOnWrite(0);
            repair.repair(key, outcome -> onRepairEnded(key, outcome));
        }
    }

    private void onRepairEnded(Key key, RegisterRepair.Outcome outcome) {
        Map<NodeId, Long> replicas = inRepair.remove(key);
        if (replicas != null && outcome != RegisterRepair.Outcome.COMPLETE) {
            // The repair has missed votes too, which must not start another one.
            waiting.getOrDefault(key, Map.of()).forEach(replicas::putIfAbsent);
            waiting.remove(key);
            replicas.forEach((replica, since) -> staleReplicas.add(key, replica, since));
        }
        if (inRepair.isEmpty() && !waiting.isEmpty()) {
            shard.environment().schedule(DELAY_NANOS, this::repairWaitingKeys);
        }
    }

    void report(Consumer<Lag> lags) {
        long nowNanos = shard.environment().nanos();
        for (Map<Key, Map<NodeId, Long>> keys : List.of(waiting, inRepair)) {
            keys.values().stream()
                    .flatMap(replicas -> replicas.entrySet().stream())
                    .map(vote ->
                            Lag.ofNanos(vote.getKey(), Lag.Kind.STRONG, nowNanos - vote.getValue()))
                    .filter(lag -> lag.millis() >= Lag.IN_FLIGHT_MILLIS)
                    .forEach(lags);
        }
    }
}
