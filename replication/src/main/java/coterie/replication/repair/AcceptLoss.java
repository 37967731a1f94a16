package coterie.replication.repair;

import static coterie.cluster.message.MessageTable.row;

import coterie.cluster.message.MessageFields;
import coterie.cluster.message.MessageTable;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.ring.Epoch;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import org.jspecify.annotations.Nullable;

/**
 * An operator gives up all lost keys and ranges of the partition's shard.
 *
 * @param bucket limits that to a dropped bucket's ranges
 */
public record AcceptLoss(long id, Epoch epoch, PartitionId partition, @Nullable String bucket)
        implements PeerRequest<AcceptLoss.LossAccepted> {

    public static MessageTable messages() {
        return MessageTable.of(
                row(0x1E, AcceptLoss.class, AcceptLoss::decode),
                row(0x9E, LossAccepted.class, LossAccepted::decode));
    }

    @Override
    public PartitionId partition(Partitioner partitioner) {
        return partition;
    }

    @Override
    public Class<AcceptLoss.LossAccepted> replyType() {
        return AcceptLoss.LossAccepted.class;
    }

    @Override
    public void encode(Output out) {
        out.u16(partition.value());
        if (bucket != null) {
            out.text(bucket);
        }
    }

    static AcceptLoss decode(long id, Epoch epoch, Input in) throws MalformedException {
        return new AcceptLoss(
                id, epoch, MessageFields.readPartition(in), in.remaining() == 0 ? null : in.text());
    }

    /**
     * A shard has begun to give up its lost keys and ranges.
     *
     * @param shardCount the number of shards of the node
     */
    public record LossAccepted(
            long id,
            Epoch epoch,
            int shardCount,
            boolean hadLoss,
            boolean hasLostStrongKeys,
            boolean lacksStrongKeys)
            implements PeerReply {

        @Override
        public void encode(Output out) {
            out.u8(shardCount - 1);
            out.u8((hadLoss ? 1 : 0) | (hasLostStrongKeys ? 2 : 0) | (lacksStrongKeys ? 4 : 0));
        }

        static LossAccepted decode(long id, Epoch epoch, Input in) throws MalformedException {
            int shardCount = in.u8() + 1;
            int flags = in.u8();
            return new LossAccepted(
                    id, epoch, shardCount, (flags & 1) != 0, (flags & 2) != 0, (flags & 4) != 0);
        }
    }
}
