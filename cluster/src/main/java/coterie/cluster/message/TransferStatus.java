package coterie.cluster.message;

import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.List;

/**
 * The progress of fetches and handovers in a ring change, for a shard, a node or the whole cluster.
 *
 * @param epoch the epoch that the status refers to
 * @param fetchesLeft new replicas that have not yet been compared with all old replicas of their
 *     partition; 0 if there are no new replicas
 * @param handoversLeft partitions with records that this node no longer owns, and hints for former
 *     members, that the new owners are not yet known to hold
 * @param dropsLeft partitions with records that the node no longer owns and has not yet dropped
 * @param keysFetched keys that were fetched since the change began
 * @param bytesFetched the size of those keys' records
 * @param running the fetches in progress, at most {@value #MAX_LISTED_TRANSFERS} per node
 */
public record TransferStatus(
        Epoch epoch,
        int fetchesLeft,
        int handoversLeft,
        int dropsLeft,
        long keysFetched,
        long bytesFetched,
        List<RunningTransfer> running) {

    /** The maximum number of running transfers that a shard or a node reports. */
    public static final int MAX_LISTED_TRANSFERS = 16;

    private static final int MIN_RUNNING_BYTES = 8;

    public TransferStatus {
        running = List.copyOf(running);
    }

    /**
     * A partition transfer in progress.
     *
     * @param from the source
     * @param to the destination
     * @param keysTransferred the number of keys that have arrived so far
     * @param keysTotal the total number of keys, as far as it is known
     */
    public record RunningTransfer(
            PartitionId partition, NodeId from, NodeId to, long keysTransferred, long keysTotal) {}

    /**
     * Returns the sum of both statuses.
     *
     * @param other a status of the same epoch
     * @param maxRunning the maximum number of running transfers in the result
     */
    public TransferStatus plus(TransferStatus other, int maxRunning) {
        List<RunningTransfer> combined = new ArrayList<>(running);
        combined.addAll(other.running);
        return new TransferStatus(
                epoch,
                fetchesLeft + other.fetchesLeft,
                handoversLeft + other.handoversLeft,
                dropsLeft + other.dropsLeft,
                keysFetched + other.keysFetched,
                bytesFetched + other.bytesFetched,
                combined.subList(0, Math.min(combined.size(), maxRunning)));
    }

    /** Returns a copy with additional pending fetches that are not listed as running. */
    public TransferStatus plusFetches(int count) {
        return new TransferStatus(
                epoch,
                fetchesLeft + count,
                handoversLeft,
                dropsLeft,
                keysFetched,
                bytesFetched,
                running);
    }

    /** Returns a copy without the one pending handover that represents the shard's hints. */
    public TransferStatus withoutHintHandover() {
        return new TransferStatus(
                epoch,
                fetchesLeft,
                handoversLeft - 1,
                dropsLeft,
                keysFetched,
                bytesFetched,
                running);
    }

    /** The status of a shard without transfers. */
    public static TransferStatus idle(Epoch epoch) {
        return new TransferStatus(epoch, 0, 0, 0, 0, 0, List.of());
    }

    /** Omits the epoch, which is in the message header. */
    void encode(Output out) {
        out.u32(fetchesLeft);
        out.u32(handoversLeft);
        out.u32(dropsLeft);
        out.u64(keysFetched);
        out.u64(bytesFetched);
        out.varint(running.size());
        for (RunningTransfer transfer : running) {
            out.u16(transfer.partition().value());
            MessageFields.putNode(out, transfer.from());
            MessageFields.putNode(out, transfer.to());
            out.varint(transfer.keysTransferred());
            out.varint(transfer.keysTotal());
        }
    }

    static TransferStatus decode(Epoch epoch, int maxRunning, Input in) throws MalformedException {
        int fetchesLeft = MessageFields.readNonNegativeInt(in);
        int handoversLeft = MessageFields.readNonNegativeInt(in);
        int dropsLeft = MessageFields.readNonNegativeInt(in);
        long keysFetched = in.u64();
        long bytesFetched = in.u64();
        int count =
                MessageFields.requireAtMost(maxRunning, in.count(MIN_RUNNING_BYTES), "transfers");
        List<RunningTransfer> running = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            PartitionId partition = MessageFields.readPartition(in);
            NodeId from = MessageFields.readNode(in);
            NodeId to = MessageFields.readNode(in);
            running.add(new RunningTransfer(partition, from, to, in.varint(), in.varint()));
        }
        return new TransferStatus(
                epoch, fetchesLeft, handoversLeft, dropsLeft, keysFetched, bytesFetched, running);
    }
}
