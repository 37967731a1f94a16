package coterie.cluster.message;

import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Value;
import java.util.Set;
import java.util.TreeSet;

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
 * @param unreachableNewcomers the newcomers of a ring change that the member cannot reach; empty
 *     before cluster version 0.11
 */
public record RingReport(
        long reportNumber,
        TransferStatus transfers,
        long steadyMillis,
        long wallMillis,
        Set<NodeId> unreachableNewcomers)
        implements NodeMessage {

    /** Tells the optional newcomers from the trailing bytes of a newer version. */
    private static final int HAS_NEWCOMERS = 1;

    public RingReport(
            long reportNumber, TransferStatus transfers, long steadyMillis, long wallMillis) {
        this(reportNumber, transfers, steadyMillis, wallMillis, Set.of());
    }

    public RingReport withUnreachableNewcomers(Set<NodeId> newcomers) {
        return new RingReport(reportNumber, transfers, steadyMillis, wallMillis, newcomers);
    }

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
        if (unreachableNewcomers.isEmpty()) {
            MessageFields.putTimes(out, steadyMillis, wallMillis);
        } else {
            out.u64(steadyMillis);
            out.u64(wallMillis);
            out.u8(HAS_NEWCOMERS);
            out.varint(unreachableNewcomers.size());
            new TreeSet<>(unreachableNewcomers).forEach(node -> MessageFields.putNode(out, node));
        }
    }

    static RingReport decode(Epoch epoch, Input in) throws MalformedException {
        return new RingReport(
                in.u64(),
                TransferStatus.decode(epoch, TransferStatus.MAX_LISTED_TRANSFERS, in),
                MessageFields.readTime(in),
                MessageFields.readTime(in),
                readNewcomers(in));
    }

    private static Set<NodeId> readNewcomers(Input in) throws MalformedException {
        Set<NodeId> newcomers = new TreeSet<>();
        boolean isPresent = in.remaining() > 0 && in.u8() == HAS_NEWCOMERS;
        for (int remaining = isPresent ? in.count(2) : 0; remaining > 0; remaining--) {
            newcomers.add(MessageFields.readNode(in));
        }
        return newcomers;
    }
}
