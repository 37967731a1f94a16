package coterie.cluster.message;

import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;

/**
 * Reports the sender's storage position. It is sent before writes are acknowledged, and has no
 * reply.
 *
 * @param runId the random id of the sender's current run
 * @param position the sum of its shards' durable commit numbers
 * @param runOrder a number that increases with each of the sender's runs
 */
public record PositionReport(Epoch epoch, long runId, long position, long runOrder)
        implements NodeMessage {

    public static final int BYTES = 3 * Long.BYTES;

    @Override
    public void encode(Output out) {
        out.u64(runId);
        out.u64(position);
        out.u64(runOrder);
    }

    static PositionReport decode(Epoch epoch, Input in) throws MalformedException {
        return new PositionReport(epoch, in.u64(), in.u64(), in.u64());
    }
}
