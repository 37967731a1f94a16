package coterie.replication.strong;

import coterie.replication.membership.metadata.RegisteredDisk;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.PartitionState.Part;
import coterie.replication.strong.register.RegisterCodec;
import coterie.ring.PartitionId;
import coterie.storage.Cell;
import coterie.storage.Cells;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The content of the storage cell that holds a partition's disk id and acceptor state. If the cell
 * is missing, the disk was lost or never used.
 *
 * <p>The encoding is the disk id as a u64, then the state, if any, as {@link RegisterCodec} writes
 * it.
 *
 * @param disk the id under which the cluster knows this data
 * @param state null if the node has never acted as an acceptor on this disk
 */
record PartitionCell(long disk, @Nullable PartitionState state) {

    /** Null where nothing can be read. */
    static @Nullable PartitionCell of(Cell cell) {
        if (!(cell instanceof Cell.Holds(byte[] content))) {
            return null;
        }
        Input in = new Input(content);
        try {
            long disk = in.u64();
            return new PartitionCell(
                    disk, in.remaining() == 0 ? null : RegisterCodec.decodePartition(in));
        } catch (MalformedException e) {
            throw new IllegalStateException("a sound cell that makes no sense", e);
        }
    }

    /** The node has this part in the partition from now on, on the same disk. */
    static void put(Cells cells, PartitionState state) {
        PartitionCell before = of(cells.own());
        if (before == null) {
            throw new IllegalStateException("no disk has taken part here");
        }
        new PartitionCell(before.disk, state).putTo(cells);
    }

    /**
     * Gives a partition the id of its disk, unless it has one, and returns the one that it has
     * then.
     *
     * @param isAnother whether all is to be forgotten that was known under another id
     */
    static long takeDisk(Cells cells, long id, boolean isAnother) {
        PartitionCell before = of(cells.own());
        if (before != null && !isAnother) {
            return before.disk;
        }
        new PartitionCell(id, null).putTo(cells);
        return id;
    }

    /**
     * Brings a partition to an epoch, if it is on the disk that the cluster knows of.
     *
     * @return what the cell says then, or nothing where it cannot be read
     */
    static Optional<PartitionCell> comeTo(
            Cells cells, PartitionId partition, long epoch, Part part, RegisteredDisk agreed) {
        PartitionCell before = of(cells.own());
        if (before == null || before.disk != agreed.id()) {
            return Optional.ofNullable(before);
        }
        PartitionState start = before.state;
        if (start == null) {
            start =
                    agreed.replacedAt() == null
                            ? PartitionState.initial(epoch, part)
                            : PartitionState.initial(0, Part.NONE);
        }
        PartitionCell after =
                new PartitionCell(
                        before.disk,
                        start.comeTo(epoch, part, agreed.hasKept(partition, start.epoch())));
        if (!after.equals(before)) {
            after.putTo(cells);
        }
        return Optional.of(after);
    }

    private void putTo(Cells cells) {
        Output out = new Output();
        out.u64(disk);
        if (state != null) {
            RegisterCodec.encode(out, state);
        }
        cells.putOwn(out.toBytes());
    }
}
