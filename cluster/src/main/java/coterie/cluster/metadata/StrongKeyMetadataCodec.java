package coterie.cluster.metadata;

import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes {@link StrongKeyMetadata}. It never refers to epoch 0, so 0 encodes an absent
 * epoch.
 */
public final class StrongKeyMetadataCodec {

    private static final int MIN_PARTITION_ENTRY_BYTES = 3;

    private StrongKeyMetadataCodec() {}

    public static void put(Output out, StrongKeyMetadata metadata) {
        out.u8(metadata.replicaCount());
        put(out, metadata.lossAcceptedAt());
        out.varint(metadata.disks().size());
        metadata.disks().forEach((member, disk) -> put(out, member, disk));
    }

    private static void put(Output out, NodeId member, RegisteredDisk disk) {
        out.text(member.value());
        out.u64(disk.id());
        put(out, disk.replacedAt());
        out.varint(disk.primarySince().size());
        disk.primarySince()
                .forEach((partition, epoch) -> {
                    out.u16(partition.value());
                    put(out, epoch);
                });
    }

    private static void put(Output out, @Nullable Epoch epoch) {
        out.varint(epoch == null ? 0 : epoch.value());
    }

    public static StrongKeyMetadata read(Input in) throws MalformedException {
        int replicaCount = in.u8();
        Epoch lossAcceptedAt = readEpoch(in);
        SortedMap<NodeId, RegisteredDisk> disks = new TreeMap<>();
        for (int remaining = in.count(Long.BYTES); remaining > 0; remaining--) {
            disks.put(
                    new NodeId(in.text()),
                    new RegisteredDisk(in.u64(), readEpoch(in), readPrimarySince(in)));
        }
        return new StrongKeyMetadata(replicaCount, disks, lossAcceptedAt, 0);
    }

    private static SortedMap<PartitionId, Epoch> readPrimarySince(Input in)
            throws MalformedException {
        SortedMap<PartitionId, Epoch> primarySince = new TreeMap<>();
        for (int remaining = in.count(MIN_PARTITION_ENTRY_BYTES); remaining > 0; remaining--) {
            primarySince.put(new PartitionId(in.u16()), new Epoch(in.varint()));
        }
        return primarySince;
    }

    private static @Nullable Epoch readEpoch(Input in) throws MalformedException {
        long value = in.varint();
        return value == 0 ? null : new Epoch(value);
    }
}
