package coterie.replication.repair;

import coterie.cluster.environment.RepeatingTask;
import coterie.cluster.metadata.Command;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.MissedChanges;
import coterie.ring.PartitionId;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Catches up with the {@link MissedChanges} of this member: it compares their partitions with all
 * replicas, and tells the metadata log. Only the log records what is left, so a crash loses nothing
 * but time.
 */
public final class MissedChangeRepair {

    private static final long POLL_NANOS = 500_000_000L;
    private static final long COMMIT_TIMEOUT_NANOS = 3_000_000_000L;

    private final ShardContext shard;
    private final AntiEntropy antiEntropy;
    private final List<PartitionId> partitions;
    private @Nullable Epoch epoch;
    private long sinceNanos;
    private final RepeatingTask polls;

    public MissedChangeRepair(
            ShardContext shard, AntiEntropy antiEntropy, List<PartitionId> partitions) {
        this.shard = shard;
        this.polls =
                new RepeatingTask(
                        shard.environment(), POLL_NANOS, () -> !due().isEmpty(), this::poll);
        this.antiEntropy = antiEntropy;
        this.partitions = partitions;
    }

    /** Starts the comparisons that the current metadata needs. */
    public void reconcile() {
        // A comparison during a handover may miss records that have yet to arrive. The end of a
        // handover begins no epoch, so clear the epoch to make poll() require new comparisons.
        if (!shard.placement().isRebalanceComplete()) {
            epoch = null;
        }
        polls.wake();
    }

    /**
     * Returns the partitions to compare now. None is due until the former replicas have handed over
     * their records, because all current replicas may lack one of those, and still be equal.
     */
    private Set<PartitionId> due() {
        Set<PartitionId> uncompared =
                shard.rings().metadata().membership().missedChanges().uncomparedOn(shard.self());
        if (uncompared.isEmpty() || !shard.placement().isRebalanceComplete()) {
            return Set.of();
        }
        Set<PartitionId> due = new TreeSet<>(partitions);
        due.retainAll(uncompared);
        return Collections.unmodifiableSet(due);
    }

    private void poll(Runnable onDone) {
        if (!shard.epoch().equals(epoch) || !shard.isRollbackCheckDone()) {
            epoch = shard.epoch();
            sinceNanos = shard.environment().nanos();
        }
        Set<PartitionId> compared = new TreeSet<>(due());
        compared.removeIf(partition -> !antiEntropy.isVerifiedWithAllSince(partition, sinceNanos));
        if (compared.isEmpty()) {
            reconcile();
            onDone.run();
            return;
        }
        shard.commit(
                new Command.CaughtUp(shard.self(), compared, shard.epoch()),
                COMMIT_TIMEOUT_NANOS,
                _ -> {});
        shard.environment().schedule(COMMIT_TIMEOUT_NANOS - POLL_NANOS, onDone);
    }
}
