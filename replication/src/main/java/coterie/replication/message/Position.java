package coterie.replication.message;

import coterie.ring.Epoch;
import coterie.storage.codec.Input;
import coterie.storage.codec.MalformedException;
import coterie.storage.codec.Output;

/**
 * How far the sender's storage has progressed. It precedes replies, and has no response.
 *
 * @param life the random name of the sender's life
 * @param position the sum of its shards' durable commit numbers
 * @param order of that life among the sender's lives
 */
public record Position(Epoch epoch, long life, long position, long order) implements NodeMessage {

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

    static Position decode(Epoch epoch, Input in) throws MalformedException {
        return new Position(epoch, in.u64(), in.u64(), in.u64());
    }
}
