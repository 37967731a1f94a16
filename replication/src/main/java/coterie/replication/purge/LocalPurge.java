package coterie.replication.purge;

import coterie.cluster.environment.Event;
import coterie.cluster.shard.ShardContext;
import coterie.replication.purge.TombstoneCollector.Approval;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.PrunedContextEntries;
import coterie.ring.Key;
import coterie.storage.row.RecordLookup;
import coterie.storage.update.Change;
import coterie.storage.update.CommitStep;
import coterie.storage.update.Purge;
import coterie.storage.update.Slot;
import coterie.storage.update.UpdateOutcome;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Removes from local storage the tombstones and context entries that this node has proven safe to
 * purge.
 */
final class LocalPurge {

    private final ShardContext shard;
    private final PrunedContextEntries prunedEntries;
    private final List<Purge> requested;
    private final List<Long> storedElsewhereMillis;
    private final Consumer<BitSet> listener;
    private final BitSet dropped = new BitSet();
    private int outstanding;
    private long latestStoredAtMillis;

    /**
     * @param listener receives the indexes of the requested entries that are no longer stored here
     */
    LocalPurge(
            ShardContext shard,
            PrunedContextEntries prunedEntries,
            RepairRequest.CollectTombstones request,
            Consumer<BitSet> listener) {
        this.shard = shard;
        this.prunedEntries = prunedEntries;
        this.requested = request.tombstones();
        this.storedElsewhereMillis = request.storedAtMillis();
        this.listener = listener;
        this.outstanding = requested.size();
    }

    /**
     * @param approvals for each requested purge, the part that is proven safe, or null
     */
    void start(List<@Nullable Approval> approvals) {
        if (requested.isEmpty()) {
            listener.accept(dropped);
        }
        // All purges go into one commit, so that they take only one place in the storage writer's
        // queue, which they share with clients' writes.
        List<CommitStep> steps = new ArrayList<>();
        for (int i = 0; i < requested.size(); i++) {
            int index = i;
            Consumer<Boolean> onResult =
                    isDropped -> {
                        dropped.set(index, isDropped);
                        if (--outstanding == 0) {
                            finish();
                        }
                    };
            Approval proven = approvals.get(index);
            if (proven != null) {
                long storedAtMillis = Math.max(proven.storedAtMillis(), storedElsewhere(index));
                steps.add(toStep(proven.purge(), storedAtMillis, onResult));
            } else {
                checkAlreadyDropped(requested.get(index), onResult);
            }
        }
        if (!steps.isEmpty()) {
            shard.engine().update(steps);
        }
    }

    /**
     * Returns the latest purge time at which another replica stored the entry. If an invalid
     * request lacks these times, the result is the latest possible one: each replica has kept the
     * entry for at least the minimum age of a tombstone.
     */
    private long storedElsewhere(int index) {
        return storedElsewhereMillis.size() == requested.size()
                ? storedElsewhereMillis.get(index)
                : shard.toPurgeTime(shard.environment().wallMillis())
                        - shard.settings().repair().tombstoneMinAgeMillis();
    }

    private void finish() {
        if (latestStoredAtMillis > 0) {
            shard.recordPurge(latestStoredAtMillis);
        }
        listener.accept(dropped);
    }

    private CommitStep toStep(Purge purge, long storedAtMillis, Consumer<Boolean> onResult) {
        Key key = purge.expected().key();
        return new CommitStep(
                new Slot.LocalReplica(key),
                purge,
                outcome -> {
                    Change change =
                            outcome instanceof UpdateOutcome.Durable durable
                                    ? durable.change()
                                    : Change.VersionMismatch.VERSION_MISMATCH;
                    if (change instanceof Change.Store || change instanceof Change.Remove) {
                        latestStoredAtMillis = Math.max(latestStoredAtMillis, storedAtMillis);
                    }
                    if (change instanceof Change.Store) {
                        prunedEntries.add(key, purge.prunableEntries());
                        shard.recordEvent(Event.CONTEXT_PRUNED);
                    } else if (change instanceof Change.Remove) {
                        shard.recordEvent(Event.TOMBSTONE_PURGED);
                    }
                    onResult.accept(!(change instanceof Change.VersionMismatch));
                });
    }

    /**
     * Handles a purge without a proof. It still counts as done if an earlier request has already
     * dropped the entry.
     */
    private void checkAlreadyDropped(Purge purge, Consumer<Boolean> onResult) {
        shard.engine()
                .read(
                        purge.expected().key(),
                        lookup -> {
                            boolean isDropped =
                                    purge.isContextPruning()
                                            ? lookup.verified()
                                                    && lookup.siblings()
                                                            .prunableEntries()
                                                            .commonEntries(purge.prunableEntries())
                                                            .isEmpty()
                                            : lookup instanceof RecordLookup.Missing;
                            if (!isDropped) {
                                shard.recordEvent(Event.PURGE_REJECTED);
                            }
                            onResult.accept(isDropped);
                        });
    }
}
