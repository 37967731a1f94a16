package coterie.replication.message;

import coterie.ring.Epoch;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.codec.Input;
import coterie.storage.codec.MalformedException;
import coterie.storage.codec.Output;

/** A request for a node's status report. It goes to the node's first shard. */
public record ReportRequest(long id, Epoch epoch, String topic) implements Request<Reply.Reported> {

    static final int KIND = 0x0A;

    @Override
    public PartitionId partition(Partitioner partitioner) {
        return PartitionId.of(0);
    }

    @Override
    public boolean acceptsAnyEpoch() {
        return true;
    }

    @Override
    public Class<Reply.Reported> replyType() {
        return Reply.Reported.class;
    }

    @Override
    public int kind() {
        return KIND;
    }

    @Override
    public void encode(Output out) {
        out.text(topic);
    }

    static ReportRequest decode(long id, Epoch epoch, Input in) throws MalformedException {
        return new ReportRequest(id, epoch, in.text());
    }
}
