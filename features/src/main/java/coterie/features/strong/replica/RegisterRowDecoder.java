package coterie.features.strong.replica;

import coterie.cluster.metadata.RegisteredDisk;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.Register;
import coterie.features.strong.register.Acceptor;
import coterie.ring.PartitionId;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.Stamp;
import org.jspecify.annotations.Nullable;

/** Decodes the stored rows of strong keys for readers outside a running node. */
public final class RegisterRowDecoder {

    private RegisterRowDecoder() {}

    /**
     * Decodes a partition row. Returns null if the node has never been an acceptor for the
     * partition.
     */
    public static @Nullable PartitionState partition(byte[] content) {
        StoredPartition stored = StoredPartition.decode(new RegisterRow.Present(content));
        return stored == null ? null : stored.state();
    }

    /**
     * Whether a primary of the partition has lost none of its votes. A row that lags behind the
     * epoch is judged as the node would advance it.
     *
     * @param content the partition row, or null if it is missing or corrupt
     * @param disk the primary's registered disk, or null if it has none
     */
    public static boolean isComplete(
            byte @Nullable [] content,
            PartitionId partition,
            long epoch,
            @Nullable RegisteredDisk disk) {
        StoredPartition stored =
                content == null ? null : StoredPartition.decode(new RegisterRow.Present(content));
        if (disk == null) {
            // A primary without a registered disk has never voted, so it has lost nothing. If it
            // has
            // a row nevertheless, the metadata is older than the row, and the row decides.
            PartitionState state = stored == null ? null : stored.state();
            return state == null || state.isComplete();
        }
        return stored != null
                && stored.diskId() == disk.id()
                && stored.stateIn(partition, epoch, PartitionState.ReplicaRole.CURRENT, disk)
                        .isComplete();
    }

    /**
     * Decodes a key's row. Returns null if it is left over from an earlier period in which the node
     * replicated the partition.
     */
    public static @Nullable Register register(byte[] content, PartitionState partition) {
        StoredRegister stored = StoredRegister.decode(new RegisterRow.Present(content));
        if (stored == null) {
            return Acceptor.forCorruptRegister(partition, true).register();
        }
        return stored.isCurrentIn(partition) && partition.role() != PartitionState.ReplicaRole.NONE
                ? stored.register()
                : null;
    }

    /** Returns the ballot of the row's state, as a change index stamp. */
    public static Stamp stamp(RegisterRow row) {
        StoredRegister stored = StoredRegister.decode(row);
        return stored == null ? Stamp.NONE : StoredRegister.stampOf(stored.register().ballot());
    }
}
