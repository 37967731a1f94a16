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

/**
 * Asks whether a shard has done its part of a bucket's change of n or w, in this epoch.
 *
 * @param partition any partition of the shard
 */
public record IsCopied(long id, Epoch epoch, PartitionId partition, String bucket, long checkId)
        implements PeerRequest<IsCopied.Copied> {

    public static MessageTable messages() {
        return MessageTable.of(
                row(0x1D, IsCopied.class, IsCopied::decode),
                row(0x9D, Copied.class, Copied::decode));
    }

    @Override
    public PartitionId partition(Partitioner partitioner) {
        return partition;
    }

    @Override
    public Class<IsCopied.Copied> replyType() {
        return IsCopied.Copied.class;
    }

    @Override
    public void encode(Output out) {
        out.u16(partition.value());
        out.text(bucket);
        out.u64(checkId);
    }

    static IsCopied decode(long id, Epoch epoch, Input in) throws MalformedException {
        return new IsCopied(id, epoch, MessageFields.readPartition(in), in.text(), in.u64());
    }

    /** The reply to {@link IsCopied}. */
    public record Copied(long id, Epoch epoch, int shardCount, boolean isCopied)
            implements PeerReply {
        @Override
        public void encode(Output out) {
            out.u8(shardCount - 1);
            out.u8(isCopied ? 1 : 0);
        }

        static Copied decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Copied(id, epoch, in.u8() + 1, (in.u8() & 1) != 0);
        }
    }
}
