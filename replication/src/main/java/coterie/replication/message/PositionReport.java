package coterie.replication.message;

import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;

/**
 * A report of the sender's storage position, for rollback detection. It precedes replies, and has
 * no response.
 *
 * @param life the random id of the sender's current run
 * @param position the sum of its shards' durable commit numbers
 * @param order the rank of that run among the sender's runs
 */
public record PositionReport(Epoch epoch, long life, long position, long order)
        implements NodeMessage {

    static final int KIND = 0xA5;

    @Override
    public int kind() {
        return KIND;
    }

    @Override
    public void encode(Output out) {
        out.u64(life);
        out.u64(position);
        out.u64(order);
    }

    static PositionReport decode(Epoch epoch, Input in) throws MalformedException {
        return new PositionReport(epoch, in.u64(), in.u64(), in.u64());
    }
}
