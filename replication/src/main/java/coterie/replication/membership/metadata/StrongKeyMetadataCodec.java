package coterie.replication.membership.metadata;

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
 * Encodes and decodes {@link StrongKeyMetadata}. Nothing happens at epoch 0, so 0 encodes an absent
 * epoch.
 */
final class StrongKeyMetadataCodec {

    private static final int MIN_ARRIVAL_BYTES = 3;

    private StrongKeyMetadataCodec() {}

    static void put(Output out, StrongKeyMetadata terms) {
        out.u8(terms.copies());
        put(out, terms.lossAcceptedAt());
        out.varint(terms.disks().size());
        terms.disks().forEach((member, disk) -> put(out, member, disk));
    }

    private static void put(Output out, NodeId member, RegisteredDisk disk) {
        out.text(member.value());
        out.u64(disk.id());
        put(out, disk.replacedAt());
        out.varint(disk.arrivals().size());
        disk.arrivals()
                .forEach((partition, epoch) -> {
                    out.u16(partition.value());
                    put(out, epoch);
                });
    }

    private static void put(Output out, @Nullable Epoch epoch) {
        out.varint(epoch == null ? 0 : epoch.value());
    }

    static StrongKeyMetadata terms(Input in) throws MalformedException {
        int copies = in.u8();
        Epoch lossAcceptedAt = epoch(in);
        SortedMap<NodeId, RegisteredDisk> disks = new TreeMap<>();
        for (int left = in.count(Long.BYTES); left > 0; left--) {
            disks.put(new NodeId(in.text()), new RegisteredDisk(in.u64(), epoch(in), arrivals(in)));
        }
        return new StrongKeyMetadata(copies, disks, lossAcceptedAt);
    }

    private static SortedMap<PartitionId, Epoch> arrivals(Input in) throws MalformedException {
        SortedMap<PartitionId, Epoch> arrivals = new TreeMap<>();
        for (int left = in.count(MIN_ARRIVAL_BYTES); left > 0; left--) {
            arrivals.put(new PartitionId(in.u16()), new Epoch(in.varint()));
        }
        return arrivals;
    }

    private static @Nullable Epoch epoch(Input in) throws MalformedException {
        long value = in.varint();
        return value == 0 ? null : new Epoch(value);
    }
}
