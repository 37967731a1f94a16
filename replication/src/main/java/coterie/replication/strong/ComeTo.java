package coterie.replication.strong;

import coterie.replication.agreed.Disk;
import coterie.replication.register.PartitionState;
import coterie.replication.register.PartitionState.Part;
import coterie.ring.Epoch;
import coterie.storage.CellUpdate;
import coterie.storage.Cells;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Brings a partition's strong keys to an epoch. It returns what the node knows of them then, or
 * nothing where the cluster knows of another disk than this: whatever was promised there is lost.
 *
 * @param disk which the cluster knows of
 */
record ComeTo(long epoch, Part part, Disk disk) implements CellUpdate<Optional<PartitionState>> {

    @Override
    public Optional<PartitionState> apply(Cells cells) {
        OwnCell own = OwnCell.of(cells.own());
        if (own == null || own.disk() != disk.id()) {
            return Optional.empty();
        }
        PartitionState after = after(own.state());
        if (!after.equals(own.state())) {
            new OwnCell(own.disk(), after).putTo(cells);
        }
        return Optional.of(after);
    }

    /** The first disk of a node has nothing to learn of what the node has promised before. */
    private PartitionState after(@Nullable PartitionState before) {
        Epoch replacedAt = disk.replacedAt();
        if (replacedAt == null) {
            return before == null
                    ? PartitionState.founding(epoch, part)
                    : before.comeTo(epoch, part, false);
        }
        long replaced = replacedAt.value();
        PartitionState start =
                before == null ? PartitionState.founding(replaced - 1, Part.NONE) : before;
        return start.comeTo(epoch, part, start.epoch() < replaced);
    }

    @Override
    public long sizeBytes() {
        return 0;
    }

    @Override
    public boolean mayUseReserve() {
        return true;
    }
}
