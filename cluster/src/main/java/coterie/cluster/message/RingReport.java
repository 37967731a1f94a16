package coterie.cluster.message;

import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Value;

/**
 * A member's report of its epoch to the leader, which also requests a lease. It goes to the first
 * shard, and the response is a {@link LeaseGrant}.
 *
 * @param reportNumber a random request id, unique even across the member's restarts
 * @param transfers the member's progress with fetches and handovers in that epoch, with at most
 *     {@link TransferStatus#MAX_LISTED_TRANSFERS} running transfers
 * @param steadyMillis the member's wall clock without any recent large step, or {@link
 *     Value#NO_TIME}
 * @param wallMillis its wall clock, or {@link Value#NO_TIME}
 */
public record RingReport(
        long reportNumber, TransferStatus transfers, long steadyMillis, long wallMillis)
        implements NodeMessage {

    /** Creates a report without clock readings. */
    public RingReport(long reportNumber, TransferStatus transfers) {
        this(reportNumber, transfers, Value.NO_TIME, Value.NO_TIME);
    }

    /** The epoch that all of the member's shards and requests in progress have reached. */
    @Override
    public Epoch epoch() {
        return transfers.epoch();
    }

    @Override
    public void encode(Output out) {
        out.u64(reportNumber);
        transfers.encode(out);
        MessageFields.putTimes(out, steadyMillis, wallMillis);
    }

    static RingReport decode(Epoch epoch, Input in) throws MalformedException {
        return new RingReport(
                in.u64(),
                TransferStatus.decode(epoch, TransferStatus.MAX_LISTED_TRANSFERS, in),
                MessageFields.readTime(in),
                MessageFields.readTime(in));
    }
}
