package coterie.replication.strong;

import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.Acceptor;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.PartitionState.Part;
import coterie.replication.strong.register.Register;
import coterie.ring.Key;
import coterie.storage.Cell;
import coterie.storage.Cells;
import coterie.storage.version.Value;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies the acceptor rules to a partition's stored cells. It is immutable, because the storage
 * writer uses it on its own thread.
 *
 * @param epoch the epoch of the requests
 * @param isSettled whether no ring change is in progress in that epoch
 */
record CellAcceptors(long epoch, boolean isSettled, long wallMillis) {

    static CellAcceptors now(ShardContext shard) {
        return new CellAcceptors(
                shard.epoch().value(),
                StrongPlacement.isSettled(shard),
                shard.clock().wallMillis());
    }

    /** What this node knows of the partition, or null where it takes no part in the epoch. */
    @Nullable PartitionState partition(Cell own) {
        PartitionCell found = PartitionCell.of(own);
        PartitionState partition = found == null ? null : found.state();
        boolean takesPart =
                partition != null && partition.epoch() == epoch && partition.part() != Part.NONE;
        return takesPart ? partition : null;
    }

    Acceptor of(PartitionState partition, Cell ofKey) {
        if (ofKey instanceof Cell.Damaged) {
            return Acceptor.damaged(partition, isSettled);
        }
        RegisterCell stored = RegisterCell.of(ofKey);
        return new Acceptor(partition, stored == null ? null : stored.register(), isSettled);
    }

    /**
     * Lets the key's acceptor take a step, and stores what it becomes; empty where there is none.
     */
    <A> Optional<A> change(Cells cells, Key key, Function<Acceptor, Optional<A>> step) {
        PartitionState partition = partition(cells.own());
        if (partition == null) {
            return Optional.empty();
        }
        Cell ofKey = cells.get(key);
        Acceptor acceptor = of(partition, ofKey);
        // A damaged cell is stored in any case, or its promise would rise with the partition's.
        Register before = ofKey instanceof Cell.Damaged ? null : acceptor.register();
        Optional<A> answer = step.apply(acceptor);
        Register after = acceptor.register();
        if (!acceptor.partition().equals(partition)) {
            PartitionCell.put(cells, acceptor.partition());
        }
        if (after == null && before != null) {
            cells.remove(key);
        } else if (after != null && before == null) {
            new RegisterCell(wallMillis, after).putTo(cells, key);
        } else if (after != null && before != null && differ(before, after)) {
            cells.replace(
                    key, new RegisterCell(changedMillis(ofKey, before, after), after).encoded());
        }
        cells.moveExpiry(key, expiryOf(before), expiryOf(after));
        if (after != null && (before == null || !before.ballot().equals(after.ballot()))) {
            cells.changed(key, () -> RegisterCell.stampOf(after.ballot()));
        }
        return answer;
    }

    /** A retry that only finds its receipt makes a promise, which must not postpone the purge. */
    private long changedMillis(Cell ofKey, Register before, Register after) {
        boolean isSameTombstone =
                before.ballot().equals(after.ballot()) && after.state().mayBeForgotten();
        RegisterCell stored = isSameTombstone ? RegisterCell.of(ofKey) : null;
        return stored != null && stored.isAnswer() ? stored.storedMillis() : wallMillis;
    }

    private static long expiryOf(@Nullable Register register) {
        return register == null ? Value.NEVER : register.state().expiresAtMillis();
    }

    /** Nearly each step raises the promise, which is quicker to compare than the state. */
    private static boolean differ(Register before, Register after) {
        return after.promised().isAbove(before.promised()) || !after.equals(before);
    }
}
