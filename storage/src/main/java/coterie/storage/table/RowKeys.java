package coterie.storage.table;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.binary.Output;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.PendingRepairCodec;
import coterie.storage.row.PendingRepair;
import coterie.storage.update.Slot;
import java.nio.ByteBuffer;

/** Builds the keys of table rows. */
public final class RowKeys {

    private RowKeys() {}

    public static byte[] hint(Slot.Hint slot) {
        Output out = new Output(KeyCodec.MAX_HINT_BYTES);
        KeyCodec.encodeHintKey(out, slot.target(), slot.key());
        return out.toBytes();
    }

    public static byte[] hintTargetPrefix(NodeId target) {
        Output out = new Output();
        KeyCodec.encodeTarget(out, target);
        return out.toBytes();
    }

    public static byte[] hintOrder(NodeId target, long order) {
        Output out = new Output();
        KeyCodec.encodeHintOrderKey(out, target, order);
        return out.toBytes();
    }

    public static byte[] partition(PartitionId partition) {
        Output out = new Output();
        out.u16(partition.value());
        return out.toBytes();
    }

    public static byte[] listing(PartitionId partition, String bucket, byte[] key) {
        Output out = new Output(KeyCodec.MAX_BYTES);
        KeyCodec.encodeListingKey(out, partition, bucket, key);
        return out.toBytes();
    }

    public static byte[] pendingRepair(PendingRepair pendingRepair) {
        Output out = new Output();
        PendingRepairCodec.encode(out, pendingRepair);
        return out.toBytes();
    }

    public static byte[] encodeLong(long value) {
        Output out = new Output();
        out.u64(value);
        return out.toBytes();
    }

    /** Copies the key or the value that a cursor returned. */
    public static byte[] copyOf(ByteBuffer key) {
        byte[] bytes = new byte[key.remaining()];
        key.get(key.position(), bytes);
        return bytes;
    }
}
