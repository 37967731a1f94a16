package coterie.replication.message;

import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;

/**
 * The response to {@link WitnessRequest}: the requester's latest run that the responder has stored
 * on disk.
 *
 * @param life the run's id, or 0 if none is stored
 * @param marks the run's progress counter
 * @param position as in {@link PositionReport}
 * @param order as in {@link PositionReport}, or 0 if unknown
 */
public record WitnessReply(Epoch epoch, long life, long marks, long position, long order)
        implements NodeMessage {

    /** The position in a response of version 0.2.0, which does not know {@link PositionReport}. */
    public static final long NO_POSITIONS = -1;

    static final int KIND = 0xA4;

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

    static WitnessReply decode(Epoch epoch, Input in) throws MalformedException {
        long life = in.u64();
        long marks = in.u64();
        return in.remaining() == 0
                ? new WitnessReply(epoch, life, marks, NO_POSITIONS, 0)
                : new WitnessReply(epoch, life, marks, in.u64(), in.u64());
    }
}
