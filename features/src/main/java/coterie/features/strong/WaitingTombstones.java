package coterie.features.strong;

import coterie.cluster.shard.ShardContext;
import coterie.ring.PartitionId;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts the strong tombstones that await a sweep, and knows how long the oldest has been due.
 * Votes add them as well as sweeps, so that the backlog also shows while no sweep can run.
 */
final class WaitingTombstones {

    private record Waiting(long count, long dueMillis) {

        static final Waiting NONE = new Waiting(0, Long.MAX_VALUE);

        Waiting plus(Waiting other) {
            return new Waiting(count + other.count, Math.min(dueMillis, other.dueMillis));
        }
    }

    private final ShardContext shard;
    private final Map<PartitionId, Waiting> unswept = new TreeMap<>();
    private final Map<PartitionId, Waiting> beingSwept = new TreeMap<>();
    private volatile Waiting total = Waiting.NONE;

    WaitingTombstones(ShardContext shard) {
        this.shard = shard;
    }

    /**
     * @param dueMillis when they may be purged, by the wall clock
     */
    void add(PartitionId partition, int count, long dueMillis) {
        Waiting added = new Waiting(count, dueMillis);
        unswept.merge(partition, added, Waiting::plus);
        // A running sweep adds again what is already counted.
        total = total.plus(beingSwept.containsKey(partition) ? new Waiting(0, dueMillis) : added);
    }

    void onSweepStarted(PartitionId partition) {
        beingSwept.put(partition, unswept.getOrDefault(partition, Waiting.NONE));
        unswept.remove(partition);
    }

    /** A complete sweep has added all tombstones that it left. */
    void onSweepEnded(PartitionId partition, boolean isComplete) {
        Waiting swept = beingSwept.remove(partition);
        if (swept != null && !isComplete) {
            unswept.merge(partition, swept, Waiting::plus);
        }
        Map<PartitionId, Waiting> counted = new TreeMap<>(unswept);
        counted.putAll(beingSwept);
        total = counted.values().stream().reduce(Waiting.NONE, Waiting::plus);
    }

    /** Thread-safe. A key that was deleted several times since the last sweep counts each time. */
    long count() {
        return total.count;
    }

    /** How long ago a round of repair should have purged the oldest, or 0. Thread-safe. */
    long overdueMillis() {
        long dueMillis = total.dueMillis;
        long waitedMillis = Math.max(dueMillis, shard.environment().wallMillis()) - dueMillis;
        return Math.max(0, waitedMillis - shard.settings().repair().intervalMillis());
    }
}
