package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Event;
import coterie.replication.shard.ExpiryLoop;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.PartitionState;
import coterie.ring.Key;
import coterie.storage.CellListener;
import coterie.storage.CellUpdate;
import coterie.storage.Cells;
import coterie.storage.ExpiryScan;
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
    public void free(List<ExpiryScan.Entry> rows, long untilMillis, Runnable done) {
        int[] left = {rows.size()};
        Runnable one =
                () -> {
                    if (--left[0] == 0) {
                        done.run();
                    }
                };
        rows.forEach(row -> ifStillDue(row, () -> read(row, one), one));
    }

    private void read(ExpiryScan.Entry row, Runnable done) {
        Key key = row.key();
        reader.accept(
                new StrongRequest(key, StrongRequest.Read.READ, null, Proposers.BACKGROUND_NANOS),
                outcome -> {
                    switch (outcome) {
                        case Failure _ -> done.run();
                        case StrongOutcome.Unresolved held ->
                                repair.cleanUp(key, held.state(), done);
                        case StrongOutcome _ -> {
                            if (outcome instanceof StrongOutcome.Absent) {
                                shard.happened(Event.REGISTER_EXPIRED);
                            }
                            // This replica may have missed the delete, or hold a value that was
                            // never chosen.
                            ifStillDue(row, () -> repair.repair(key, _ -> done.run()), done);
                        }
                    }
                });
    }

    private void ifStillDue(ExpiryScan.Entry row, Runnable due, Runnable otherwise) {
        CellAcceptors acceptors = CellAcceptors.now(shard);
        Key key = row.key();
        shard.engine()
                .change(
                        shard.rings().partitionOf(key),
                        CellUpdate.of(cells -> check(acceptors, cells, row)),
                        CellListener.of(isDue -> (isDue ? due : otherwise).run(), otherwise));
    }

    /** Whether the row stands for a value of this replica. A stale row is removed. */
    private static boolean check(CellAcceptors acceptors, Cells cells, ExpiryScan.Entry row) {
        RegisterCell cell = RegisterCell.of(cells.get(row.key()));
        if (cell == null || cell.register().state().expiresAtMillis() != row.expiresAtMillis()) {
            cells.moveExpiry(row.key(), row.expiresAtMillis(), Value.NEVER);
            return false;
        }
        PartitionState partition = acceptors.partition(cells.own());
        return partition != null && cell.isOf(partition);
    }
}
