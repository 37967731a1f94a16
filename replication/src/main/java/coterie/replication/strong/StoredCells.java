package coterie.replication.strong;

import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.Register;
import coterie.storage.Cell;
import coterie.storage.Stamp;
import org.jspecify.annotations.Nullable;

/** Decodes the cells of strong keys for readers outside a running node. */
public final class StoredCells {

    private StoredCells() {}

    /** What a partition's own cell says, or null if the replica has never taken part in it. */
    public static @Nullable PartitionState partition(byte[] content) {
        PartitionCell own = PartitionCell.of(new Cell.Holds(content));
        return own == null ? null : own.state();
    }

    /** The register in a key's cell, or null if it is left from an earlier time as a replica. */
    public static @Nullable Register register(byte[] content, PartitionState partition) {
        RegisterCell cell = RegisterCell.of(new Cell.Holds(content));
        return cell != null && cell.isOf(partition) && partition.part() != PartitionState.Part.NONE
                ? cell.register()
                : null;
    }

    /** The stamp of a key's cell: the ballot of its state. */
    public static Stamp stamp(Cell cell) {
        RegisterCell stored = RegisterCell.of(cell);
        return stored == null ? Stamp.NONE : RegisterCell.stampOf(stored.register().ballot());
    }
}
