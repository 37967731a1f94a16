package coterie.features.strong.replica;

import coterie.cluster.metadata.RegisteredDisk;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.PartitionState.ReplicaRole;
import coterie.cluster.register.RegisterCodec;
import coterie.ring.PartitionId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.RegisterRows;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The content of a partition row, which holds the partition's disk id and acceptor state. If the
 * row is missing, the partition's votes are lost, or the disk was never used.
 *
 * <p>The encoding is the disk id as a u64, then the state, if any, as {@link RegisterCodec} writes
 * it.
 *
 * @param diskId the id under which this data is registered in the cluster metadata
 * @param state null if the node has never acted as an acceptor on this disk
 */
public record StoredPartition(long diskId, @Nullable PartitionState state) {

    /** Returns null if the row is missing or corrupt. */
    public static @Nullable StoredPartition decode(RegisterRow row) {
        if (!(row instanceof RegisterRow.Present(byte[] content))) {
            return null;
        }
        Input in = new Input(content);
        try {
            long diskId = in.u64();
            return new StoredPartition(
                    diskId, in.remaining() == 0 ? null : RegisterCodec.decodePartition(in));
        } catch (MalformedException e) {
            throw new IllegalStateException(
                    "partition row has a valid checksum but cannot be decoded", e);
        }
    }

    /** Replaces the acceptor state, and keeps the disk id. */
    public static void storeState(RegisterRows rows, PartitionState state) {
        StoredPartition before = decode(rows.partitionRow());
        if (before == null) {
            throw new IllegalStateException("partition row is missing or corrupt");
        }
        new StoredPartition(before.diskId, state).writeTo(rows);
    }

    /** Returns the partition's resulting disk id, or empty if it still has no row. */
    public static Optional<Long> assignDiskId(
            RegisterRows rows, long id, DiskIdAssignment assignment) {
        StoredPartition before = decode(rows.partitionRow());
        if (assignment == DiskIdAssignment.ALL
                || (assignment == DiskIdAssignment.WHERE_MISSING && before == null)) {
            new StoredPartition(id, null).writeTo(rows);
            return Optional.of(id);
        }
        return Optional.ofNullable(before).map(StoredPartition::diskId);
    }

    /**
     * Replaces a lost row with that of a node that was no replica before the epoch. It therefore
     * starts empty and incomplete, in that epoch or a later one.
     *
     * @return whether the row was still lost
     */
    public static boolean replaceIfLost(RegisterRows rows, long diskId, long epoch) {
        boolean isLost = decode(rows.partitionRow()) == null;
        if (isLost) {
            new StoredPartition(diskId, PartitionState.initial(epoch - 1, ReplicaRole.NONE))
                    .writeTo(rows);
        }
        return isLost;
    }

    /**
     * Advances the partition to the epoch, provided that its disk id is the registered one.
     *
     * @return the resulting content of the row, or empty if the row is missing or corrupt
     */
    public static Optional<StoredPartition> advanceToEpoch(
            RegisterRows rows,
            PartitionId partition,
            long epoch,
            ReplicaRole role,
            RegisteredDisk registeredDisk) {
        StoredPartition before = decode(rows.partitionRow());
        if (before == null || before.diskId != registeredDisk.id()) {
            return Optional.ofNullable(before);
        }
        StoredPartition after =
                new StoredPartition(
                        before.diskId, before.stateIn(partition, epoch, role, registeredDisk));
        if (!after.equals(before)) {
            after.writeTo(rows);
        }
        return Optional.of(after);
    }

    /** Returns the state that this row has in the epoch. The row must be on the registered disk. */
    PartitionState stateIn(
            PartitionId partition, long epoch, ReplicaRole role, RegisteredDisk registeredDisk) {
        PartitionState start = state;
        if (start == null) {
            start =
                    registeredDisk.replacedAt() == null
                            ? PartitionState.initial(epoch, role)
                            : PartitionState.initial(0, ReplicaRole.NONE);
        }
        return start.advanceTo(
                epoch, role, registeredDisk.hasBeenPrimarySince(partition, start.epoch()));
    }

    private void writeTo(RegisterRows rows) {
        Output out = new Output();
        out.u64(diskId);
        if (state != null) {
            RegisterCodec.encode(out, state);
        }
        rows.putPartitionRow(out.toBytes());
    }
}
