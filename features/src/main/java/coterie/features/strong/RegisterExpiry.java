package coterie.features.strong;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.environment.Event;
import coterie.cluster.environment.JobQueue;
import coterie.cluster.environment.TaskGroup;
import coterie.cluster.register.PartitionState;
import coterie.cluster.shard.ExpiryLoop;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.replica.StoredAcceptors;
import coterie.features.strong.replica.StoredRegister;
import coterie.ring.Key;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.row.RegisterRows;
import coterie.storage.scan.ExpiryScan;
import coterie.storage.version.Value;
import java.util.List;

/**
 * Frees the expired values of strong keys that no client reads. A replica cannot change a register
 * by itself, so the key's proposer has to read it, and thereby deletes the value. The other
 * replicas ask it to only if the value outlasts a pass, for example because the proposer lacks it.
 */
final class RegisterExpiry implements ExpiryLoop.Handler {

    /** Forwarded reads count against the proposer's limit on requests, as its clients do. */
    private static final int MAX_FORWARDED_READS = 128;

    private static final long REGISTER_COST_BYTES = 1_024;

    private final ShardContext shard;
    private final RegisterRepair repair;
    private final StrongCoordinator coordinator;
    private final JobQueue<Leftover, Boolean> leftovers;

    private record Leftover(ExpiryScan.Entry entry, Runnable onDone) {}

    RegisterExpiry(ShardContext shard, RegisterRepair repair, StrongCoordinator coordinator) {
        this.shard = shard;
        this.repair = repair;
        this.coordinator = coordinator;
        this.leftovers =
                new JobQueue<>(
                        shard.environment(),
                        MAX_FORWARDED_READS,
                        (leftover, onDone) -> free(leftover.entry, () -> onDone.accept(true)),
                        (leftover, _) -> leftover.onDone.run());
    }

    @Override
    public void free(
            List<ExpiryScan.Entry> entries,
            long untilMillis,
            long previousUntilMillis,
            Runnable onDone) {
        if (!shard.rings().metadata().strong().hasReplicaCount()) {
            onDone.run();
            return;
        }
        TaskGroup tasks = new TaskGroup(onDone);
        for (ExpiryScan.Entry entry : entries) {
            long _ = shard.budget().spend(ExpiryLoop.ROW_BYTES);
            if (coordinator.isProposer(entry.key())) {
                free(entry, tasks.add());
            } else if (entry.expiresAtMillis() <= previousUntilMillis) {
                leftovers.add(new Leftover(entry, tasks.add()));
            }
        }
        tasks.close();
    }

    private void free(ExpiryScan.Entry entry, Runnable onDone) {
        long _ = shard.budget().spendOnWrite(REGISTER_COST_BYTES);
        ifStillStored(entry, () -> read(entry, onDone), onDone);
    }

    private void read(ExpiryScan.Entry entry, Runnable onDone) {
        Key key = entry.key();
        coordinator.propose(
                new StrongRequest(
                        key, StrongRequest.Read.READ, null, Proposers.BACKGROUND_TIMEOUT_NANOS),
                outcome -> {
                    switch (outcome) {
                        case Failure _ -> onDone.run();
                        case StrongOutcome.RawRegister unresolved ->
                                repair.cleanUpTransaction(key, unresolved.state(), onDone);
                        case StrongOutcome _ -> {
                            if (outcome instanceof StrongOutcome.Absent) {
                                shard.recordEvent(Event.REGISTER_EXPIRED);
                            }
                            // This replica may have missed the delete,
                            // or hold a value that was never chosen.
                            ifStillStored(
                                    entry, () -> repair.repair(key, _ -> onDone.run()), onDone);
                        }
                    }
                });
    }

    private void ifStillStored(ExpiryScan.Entry entry, Runnable action, Runnable otherwise) {
        StoredAcceptors acceptors = StoredAcceptors.forCurrentEpoch(shard);
        Key key = entry.key();
        shard.engine()
                .updateRegisters(
                        shard.rings().partitionOf(key),
                        RegisterRowUpdate.of(rows -> validateIndexEntry(acceptors, rows, entry))
                                .reading(List.of(key)),
                        RegisterUpdateListener.of(
                                isStored -> (isStored ? action : otherwise).run(), otherwise));
    }

    /**
     * Returns whether the expiry index entry refers to a current value of this replica. Removes the
     * entry if it is stale.
     */
    private static boolean validateIndexEntry(
            StoredAcceptors acceptors, RegisterRows rows, ExpiryScan.Entry entry) {
        StoredRegister stored = StoredRegister.decode(rows.get(entry.key()));
        if (stored == null
                || stored.register().state().expiresAtMillis() != entry.expiresAtMillis()) {
            rows.moveExpiry(entry.key(), entry.expiresAtMillis(), Value.NEVER);
            return false;
        }
        PartitionState partition = acceptors.partitionState(rows.partitionRow());
        return partition != null && stored.isCurrentIn(partition);
    }
}
