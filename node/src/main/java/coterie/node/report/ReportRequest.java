package coterie.node.report;

import static coterie.cluster.message.MessageTable.row;

import coterie.cluster.message.MessageTable;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.ring.Epoch;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;

/** A request for a node's status report. It goes to the node's first shard. */
public record ReportRequest(long id, Epoch epoch, String topic)
        implements PeerRequest<ReportRequest.ReportReply> {

    public static MessageTable messages() {
        return MessageTable.of(
                row(0x0A, ReportRequest.class, ReportRequest::decode),
                row(0x8B, ReportReply.class, ReportReply::decode));
    }

    @Override
    public PartitionId partition(Partitioner partitioner) {
        return PartitionId.of(0);
    }

    @Override
    public boolean acceptsAnyEpoch() {
        return true;
    }

    @Override
    public Class<ReportRequest.ReportReply> replyType() {
        return ReportRequest.ReportReply.class;
    }

    @Override
    public void encode(Output out) {
        out.text(topic);
    }

    static ReportRequest decode(long id, Epoch epoch, Input in) throws MalformedException {
        return new ReportRequest(id, epoch, in.text());
    }

    /** A node's status report. */
    public record ReportReply(long id, Epoch epoch, String text) implements PeerReply {

        @Override
        public void encode(Output out) {
            out.text(text);
        }

        static ReportReply decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new ReportReply(id, epoch, in.text());
        }
    }
}
