package coterie.replication.message;

import coterie.ring.Epoch;
import coterie.storage.codec.Input;
import coterie.storage.codec.MalformedException;
import coterie.storage.codec.Output;

/**
 * A node that has started asks another member what that remembers of it, or has it remember this
 * life. It goes to the first shard, and is answered by {@link Remembered}.
 *
 * @param life the life's random name, or 0 where the node only asks
 * @param marks how far it has come
 * @param position as in {@link Position}
 * @param order as in {@link Position}, or 0 if unknown
 */
public record Remember(Epoch epoch, long life, long marks, long position, long order)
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

    static Remember decode(Epoch epoch, Input in) throws MalformedException {
        long life = in.u64();
        long marks = in.u64();
        return in.remaining() == 0
                ? new Remember(epoch, life, marks, 0, 0)
                : new Remember(epoch, life, marks, in.u64(), in.u64());
    }
}
