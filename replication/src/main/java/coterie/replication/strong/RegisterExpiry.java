package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Event;
import coterie.replication.shard.ExpiryLoop;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.PartitionState;
import coterie.ring.Key;
import coterie.storage.ExpiryScan;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterRows;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.version.Value;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Frees the expired values of strong keys that no client reads. A replica cannot change a register
 * by itself, so it reads the key, which makes the key's proposer delete the value.
 *
 * @param reader sends a request to a register of this shard
 */
record RegisterExpiry(
        ShardContext shard,
        RegisterRepair repair,
        BiConsumer<StrongRequest, Consumer<StrongOutcome>> reader)
        implements ExpiryLoop.Handler {
    @Override
    public void free(List<ExpiryScan.Entry> entries, long untilMillis, Runnable onDone) {
        int[] remaining = {entries.size()};
        Runnable onEntryDone =
                () -> {
                    if (--remaining[0] == 0) {
                        onDone.run();
                    }
                };
        entries.forEach(entry -> ifStillStored(entry, () -> read(entry, onEntryDone), onEntryDone));
    }

    private void read(ExpiryScan.Entry entry, Runnable onDone) {
        Key key = entry.key();
        reader.accept(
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
                        RegisterRowUpdate.of(rows -> validateIndexEntry(acceptors, rows, entry)),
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
