package coterie.replication.strong;

import coterie.replication.strong.register.Acceptor;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.Register;
import coterie.storage.RegisterRow;
import coterie.storage.Stamp;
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
