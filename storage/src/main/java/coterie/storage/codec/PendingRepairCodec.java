package coterie.storage.codec;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import java.nio.ByteBuffer;

/**
 * Encodes and decodes a pending repair. The key is u16 partition, u8 reason (0 for a missed hint, 1
 * for a possible local data loss), the peer's name and a zero byte. The value is the u64 number of
 * the last commit that recorded the repair.
 */
public final class PendingRepairCodec {

    private static final int MISSED_HINT = 0;
    private static final int POSSIBLE_DATA_LOSS = 1;

    private PendingRepairCodec() {}

    /** Writes the key. */
    public static void encode(Output out, PendingRepair pendingRepair) {
        out.u16(pendingRepair.partition().value());
        out.u8(
                switch (pendingRepair.reason()) {
                    case MISSED_HINT -> MISSED_HINT;
                    case POSSIBLE_DATA_LOSS, LOSS_MARKER -> POSSIBLE_DATA_LOSS;
                });
        KeyCodec.encodeTarget(out, pendingRepair.peer());
    }

    /** Reads a key. */
    public static PendingRepair decode(ByteBuffer key) throws MalformedException {
        Input in = new Input(key);
        int partition = in.u16();
        int reason = in.u8();
        NodeId peer = KeyCodec.decodeTarget(in);
        if (partition >= Partitioner.MAX_PARTITIONS || in.remaining() > 0) {
            throw new MalformedException(
                    "pending repair key has trailing bytes or an invalid partition: " + partition);
        }
        return new PendingRepair(
                PartitionId.of(partition),
                peer,
                switch (reason) {
                    case MISSED_HINT -> PendingRepair.Reason.MISSED_HINT;
                    case POSSIBLE_DATA_LOSS ->
                            LossMarker.ofPeer(peer) == null
                                    ? PendingRepair.Reason.POSSIBLE_DATA_LOSS
                                    : PendingRepair.Reason.LOSS_MARKER;
                    default ->
                            throw new MalformedException("unknown pending repair reason " + reason);
                });
    }
}
