package coterie.replication.message;

import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;

/**
 * A starting node's request that a member return, or store, the node's latest run, for rollback
 * detection. It goes to the first shard, and the response is {@link WitnessReply}.
 *
 * @param life the random id of the run to store, or 0 for a pure query
 * @param marks the run's progress counter
 * @param position as in {@link PositionReport}
 * @param order as in {@link PositionReport}, or 0 if unknown
 */
public record WitnessRequest(Epoch epoch, long life, long marks, long position, long order)
        implements NodeMessage {

    static final int KIND = 0xA3;

    @Override
    public int kind() {
        return KIND;
    }

    @Override
    public void encode(Output out) {
        out.u64(life);
        out.u64(marks);
        out.u64(position);
        out.u64(order);
    }

    static WitnessRequest decode(Epoch epoch, Input in) throws MalformedException {
        long life = in.u64();
        long marks = in.u64();
        return in.remaining() == 0
                ? new WitnessRequest(epoch, life, marks, 0, 0)
                : new WitnessRequest(epoch, life, marks, in.u64(), in.u64());
    }
}
