package coterie.replication.strong;

import coterie.replication.register.PartitionState;
import coterie.replication.register.RegisterCodec;
import coterie.storage.Cell;
import coterie.storage.Cells;
import coterie.storage.codec.Input;
import coterie.storage.codec.MalformedException;
import coterie.storage.codec.Output;
import org.jspecify.annotations.Nullable;

/**
 * What a partition's own cell says. Where it is missing the disk has been lost, or was never used.
 *
 * <p>The bytes: u64 disk; the state, if there is one, as {@link RegisterCodec} writes it.
 *
 * @param disk under which id the cluster is to know what is kept here
 * @param state null where the node has taken part in nothing on this disk
 */
record OwnCell(long disk, @Nullable PartitionState state) {

    /** Null where nothing can be read. */
    static @Nullable OwnCell of(Cell cell) {
        if (!(cell instanceof Cell.Holds(byte[] content))) {
            return null;
        }
        Input in = new Input(content);
        try {
            long disk = in.u64();
            return new OwnCell(
                    disk, in.remaining() == 0 ? null : RegisterCodec.decodePartition(in));
        } catch (MalformedException e) {
            throw new IllegalStateException("a sound cell that makes no sense", e);
        }
    }

    /** The node has this part in the partition from now on, on the same disk. */
    static void put(Cells cells, PartitionState state) {
        OwnCell before = of(cells.own());
        if (before == null) {
            throw new IllegalStateException("no disk has taken part here");
        }
        new OwnCell(before.disk, state).putTo(cells);
    }

    void putTo(Cells cells) {
        Output out = new Output();
        out.u64(disk);
        if (state != null) {
            RegisterCodec.encode(out, state);
        }
        cells.putOwn(out.toBytes());
    }
}
