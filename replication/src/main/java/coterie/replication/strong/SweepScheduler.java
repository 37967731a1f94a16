package coterie.replication.strong;

import coterie.replication.shard.Backoff;
import coterie.replication.shard.JobQueue;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.PartitionState.Part;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Schedules sweeps, one partition at a time. A whole partition is swept after a start or a ring
 * change, and daily to detect corruption. Each anti-entropy round sweeps the registers that have
 * changed.
 */
final class SweepScheduler {

    /** How long the other replicas are given to start, or to come to an epoch. */
    static final long SETTLE_NANOS = 5_000_000_000L;

    /** So often a failed repair is tried again, ever later, before it is left to the rounds. */
    private static final int MAX_RETRIES = 6;

    private static final Backoff RETRIES = new Backoff(SETTLE_NANOS / 2, Long.MAX_VALUE);

    private static final long SCRUB_NANOS = 86_400_000_000_000L;

    /** The changed keys that a shard remembers: 16 MiB of hashes, and about as much of keys. */
    private static final int MAX_HASHES = 1 << 21;

    private final ShardContext shard;
    private final StrongPartitions partitions;
    private final RegisterRepair repair;
    private final Map<PartitionId, SweepScope> unclean = new LinkedHashMap<>();
    private final JobQueue<PartitionId, Sweep.@Nullable Result> jobs;
    private final Set<PartitionId> toSalvage = new TreeSet<>();
    private final Map<PartitionId, Integer> unrepaired = new TreeMap<>();
    private final Map<PartitionId, Integer> failures = new TreeMap<>();
    private final Map<PartitionId, Long> dueMillis = new TreeMap<>();
    private final List<PartitionId> all;
    private boolean isPlanned;
    private boolean scrubs;
    private volatile int unrepairedKeys;

    SweepScheduler(
            ShardContext shard,
            List<PartitionId> all,
            StrongPartitions partitions,
            RegisterRepair repair) {
        this.shard = shard;
        this.all = all;
        this.partitions = partitions;
        this.repair = repair;
        this.jobs = new JobQueue<>(shard.environment(), 1, this::sweep, this::swept);
    }

    void changed(PartitionId partition) {
        scope(partition).addAll();
    }

    void changed(PartitionId partition, Key key) {
        scope(partition).add(key);
    }

    private SweepScope scope(PartitionId partition) {
        return unclean.computeIfAbsent(
                partition, _ -> new SweepScope(shard.scaledSize(MAX_HASHES) / all.size()));
    }

    /** An accepted loss covers the damage that the next sweep finds, and none that comes later. */
    void ringChanged() {
        // No sweep runs while the ring changes, so an old count would look like a lasting loss.
        unrepaired.clear();
        failures.clear();
        unrepairedKeys = 0;
        toSalvage.clear();
        if (StrongPlacement.isLossAccepted(shard)) {
            toSalvage.addAll(all);
        }
    }

    /** Starts a round before long. */
    void soon() {
        if (isPlanned || unclean.isEmpty()) {
            return;
        }
        isPlanned = true;
        long jitterNanos = shard.environment().random().nextLong(SETTLE_NANOS);
        shard.environment()
                .after(
                        SETTLE_NANOS + jitterNanos,
                        () -> {
                            isPlanned = false;
                            startRound();
                        });
        if (!scrubs) {
            scrubs = true;
            shard.environment().after(SCRUB_NANOS, this::scrub);
        }
    }

    private void scrub() {
        shard.environment().after(SCRUB_NANOS, this::scrub);
        all.forEach(this::changed);
        startRound();
    }

    void startRound() {
        long nowMillis = shard.environment().wallMillis();
        dueMillis.forEach((partition, millis) -> {
            if (millis <= nowMillis) {
                changed(partition);
            }
        });
        List.copyOf(unclean.keySet()).forEach(jobs::add);
    }

    /** Reports null if the partition cannot be swept now. */
    private void sweep(PartitionId partition, Consumer<Sweep.@Nullable Result> listener) {
        PartitionState state = partitions.state(partition);
        if (state != null
                && (state.whole() || state.part() == Part.NONE)
                && StrongPlacement.isSettled(shard)) {
            long[] hashes = scope(partition).hashes();
            List<Key> keys = scope(partition).keys();
            unclean.remove(partition);
            partitions.checkOwnCell(partition);
            boolean salvages = toSalvage.remove(partition);
            Sweep sweep =
                    new Sweep(
                            shard,
                            repair,
                            partition,
                            state,
                            salvages,
                            key -> changed(partition, key));
            if (hashes == null || salvages) {
                dueMillis.remove(partition);
                sweep.start(listener);
            } else {
                sweep.start(hashes, keys, listener);
            }
        } else {
            listener.accept(null);
        }
    }

    private void swept(PartitionId partition, Sweep.@Nullable Result result) {
        if (result == null) {
            return;
        }
        dueMillis.merge(partition, result.dueMillis(), Math::min);
        if (!result.isComplete()) {
            changed(partition);
        }
        if (result.unrepaired() == 0) {
            failures.remove(partition);
        } else {
            retryLater(partition);
        }
        unrepaired.put(partition, result.unrepaired());
        unrepaired.remove(partition, 0);
        unrepairedKeys = unrepaired.values().stream().mapToInt(Integer::intValue).sum();
    }

    private void retryLater(PartitionId partition) {
        int failed = failures.merge(partition, 1, Integer::sum);
        if (failed <= MAX_RETRIES) {
            jobs.addAfter(RETRIES.ceilingNanos(failed - 1), partition);
        }
    }

    /** How many keys the last sweeps could not repair; from any thread. */
    int unrepairedKeys() {
        return unrepairedKeys;
    }
}
