package coterie.cluster.message;

import coterie.consensus.LogSlot;
import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Value;

/**
 * The leader's response to a {@link RingReport}. It goes to the first shard.
 *
 * @param isGranted whether the lease is granted; it is denied to a member that has not reached the
 *     leader's epoch
 * @param epochReachedByAll the epoch reached by every member that may still serve strict requests
 * @param nextSlot the first slot of the metadata log that the leader has not learned
 * @param transfers the combined progress that members have reported for the leader's epoch, with at
 *     most {@link #MAX_LISTED_TRANSFERS} running transfers
 * @param clusterMillis the cluster time, or {@link Value#NO_TIME} if too few clocks agree
 * @param rawClusterMillis like {@code clusterMillis}, but from the raw wall clocks, including any
 *     recent large jumps
 */
public record LeaseGrant(
        long reportNumber,
        boolean isGranted,
        Epoch epochReachedByAll,
        LogSlot nextSlot,
        TransferStatus transfers,
        long clusterMillis,
        long rawClusterMillis)
        implements NodeMessage {

    private static final int GRANTED = 1;

    /** The maximum number of running transfers that the message lists. */
    public static final int MAX_LISTED_TRANSFERS = 64;

    /** Creates a response without the cluster time. */
    public LeaseGrant(
            long reportNumber,
            boolean isGranted,
            Epoch epochReachedByAll,
            LogSlot nextSlot,
            TransferStatus transfers) {
        this(
                reportNumber,
                isGranted,
                epochReachedByAll,
                nextSlot,
                transfers,
                Value.NO_TIME,
                Value.NO_TIME);
    }

    /** The leader's epoch. */
    @Override
    public Epoch epoch() {
        return transfers.epoch();
    }

    @Override
    public void encode(Output out) {
        out.u64(reportNumber);
        out.u8(isGranted ? GRANTED : 0);
        out.u64(epochReachedByAll.value());
        out.u64(nextSlot.number());
        transfers.encode(out);
        MessageFields.putTimes(out, clusterMillis, rawClusterMillis);
    }

    static LeaseGrant decode(Epoch epoch, Input in) throws MalformedException {
        long reportNumber = in.u64();
        boolean isGranted = (in.u8() & GRANTED) != 0;
        Epoch epochReachedByAll = new Epoch(in.u64());
        LogSlot nextSlot = new LogSlot(in.u64());
        TransferStatus transfers = TransferStatus.decode(epoch, MAX_LISTED_TRANSFERS, in);
        return new LeaseGrant(
                reportNumber,
                isGranted,
                epochReachedByAll,
                nextSlot,
                transfers,
                MessageFields.readTime(in),
                MessageFields.readTime(in));
    }
}
