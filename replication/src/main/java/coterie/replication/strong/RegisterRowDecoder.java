package coterie.replication.strong;

import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.Register;
import coterie.storage.RegisterRow;
import coterie.storage.Stamp;
import org.jspecify.annotations.Nullable;

/** Decodes the cells of strong keys for readers outside a running node. */
public final class RegisterRowDecoder {

    private RegisterRowDecoder() {}

    /** What a partition's own cell says, or null if the replica has never taken part in it. */
    public static @Nullable PartitionState partition(byte[] content) {
        StoredPartition stored = StoredPartition.decode(new RegisterRow.Present(content));
        return stored == null ? null : stored.state();
    }

    /** The register in a key's cell, or null if it is left from an earlier time as a replica. */
    public static @Nullable Register register(byte[] content, PartitionState partition) {
        StoredRegister stored = StoredRegister.decode(new RegisterRow.Present(content));
        return stored != null
                        && stored.isCurrentIn(partition)
                        && partition.role() != PartitionState.ReplicaRole.NONE
                ? stored.register()
                : null;
    }

    /** The stamp of a key's cell: the ballot of its state. */
    public static Stamp stamp(RegisterRow row) {
        StoredRegister stored = StoredRegister.decode(row);
        return stored == null ? Stamp.NONE : StoredRegister.stampOf(stored.register().ballot());
    }
}
