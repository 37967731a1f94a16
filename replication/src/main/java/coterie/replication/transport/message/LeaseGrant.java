package coterie.replication.transport.message;

import coterie.consensus.LogSlot;
import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Value;

/**
 * The leader's response to a {@link RingReport}. It goes to the first shard.
 *
 * @param number of the report
 * @param given whether the lease is granted; it is denied to a member that has not reached the
 *     leader's epoch
 * @param allHaveCome the epoch reached by every member that may still serve strict requests
 * @param next the first slot that the leader has not learned
 * @param transfers the combined progress that members have reported for the leader's epoch, with at
 *     most {@link #MAX_RUNNING} running transfers
 * @param clusterMillis the cluster time, or {@link Value#NO_TIME} if too few clocks agree
 * @param majorityMillis the same by the wall clocks, including their recent large steps
 */
public record LeaseGrant(
        long number,
        boolean given,
        Epoch allHaveCome,
        LogSlot next,
        TransferStatus transfers,
        long clusterMillis,
        long majorityMillis)
        implements NodeMessage {

    static final int KIND = 0xA2;
    private static final int GIVEN = 1;

    /** The most transfers that are told of. */
    public static final int MAX_RUNNING = 64;

    /** A response without a time. */
    public LeaseGrant(
            long number, boolean given, Epoch allHaveCome, LogSlot next, TransferStatus transfers) {
        this(number, given, allHaveCome, next, transfers, Value.NO_TIME, Value.NO_TIME);
    }

    /** The leader's. */
    @Override
    public Epoch epoch() {
        return transfers.epoch();
    }

    @Override
    public int kind() {
        return KIND;
    }

    @Override
    public void encode(Output out) {
        out.u64(number);
        out.u8(given ? GIVEN : 0);
        out.u64(allHaveCome.value());
        out.u64(next.number());
        transfers.encode(out);
        MessageFields.putTimes(out, clusterMillis, majorityMillis);
    }

    static LeaseGrant decode(Epoch epoch, Input in) throws MalformedException {
        long number = in.u64();
        boolean given = (in.u8() & GIVEN) != 0;
        Epoch allHaveCome = new Epoch(in.u64());
        LogSlot next = new LogSlot(in.u64());
        TransferStatus transfers = TransferStatus.decode(epoch, MAX_RUNNING, in);
        return new LeaseGrant(
                number,
                given,
                allHaveCome,
                next,
                transfers,
                MessageFields.time(in),
                MessageFields.time(in));
    }
}
