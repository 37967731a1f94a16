package coterie.replication.transport.message;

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
 * @param keysDone keys that were fetched since the change began
 * @param bytesDone the size of those keys' records
 * @param running the fetches in progress, at most {@value #MAX_RUNNING} per node
 */
public record TransferStatus(
        Epoch epoch,
        int fetchesLeft,
        int handoversLeft,
        int dropsLeft,
        long keysDone,
        long bytesDone,
        List<Running> running) {

    /** The most transfers of a shard, or of a node, that are told of. */
    public static final int MAX_RUNNING = 16;

    private static final int MIN_RUNNING_BYTES = 8;

    public TransferStatus {
        running = List.copyOf(running);
    }

    /**
     * A partition transfer in progress.
     *
     * @param from the source
     * @param to the destination
     * @param keysSent the keys received so far
     * @param keysTotal the total number of keys, as far as it is known
     */
    public record Running(
            PartitionId partition, NodeId from, NodeId to, long keysSent, long keysTotal) {}

    /**
     * Both together.
     *
     * @param other of the same epoch
     * @param maxRunning so many of what is being fetched are told of at most
     */
    public TransferStatus plus(TransferStatus other, int maxRunning) {
        List<Running> both = new ArrayList<>(running);
        both.addAll(other.running);
        return new TransferStatus(
                epoch,
                fetchesLeft + other.fetchesLeft,
                handoversLeft + other.handoversLeft,
                dropsLeft + other.dropsLeft,
                keysDone + other.keysDone,
                bytesDone + other.bytesDone,
                both.subList(0, Math.min(both.size(), maxRunning)));
    }

    /** The same with so many more replicas to be made, of which nobody has told. */
    public TransferStatus plusFetches(int more) {
        return new TransferStatus(
                epoch, fetchesLeft + more, handoversLeft, dropsLeft, keysDone, bytesDone, running);
    }

    /** The same, where no hints are left to be handed over. */
    public TransferStatus withoutHints() {
        return new TransferStatus(
                epoch, fetchesLeft, handoversLeft - 1, dropsLeft, keysDone, bytesDone, running);
    }

    /** Of a shard that has nothing to do. */
    public static TransferStatus idle(Epoch epoch) {
        return new TransferStatus(epoch, 0, 0, 0, 0, 0, List.of());
    }

    /** Appends all but the epoch, which the message brings. */
    void encode(Output out) {
        out.u32(fetchesLeft);
        out.u32(handoversLeft);
        out.u32(dropsLeft);
        out.u64(keysDone);
        out.u64(bytesDone);
        out.varint(running.size());
        for (Running one : running) {
            out.u16(one.partition().value());
            MessageFields.putNode(out, one.from());
            MessageFields.putNode(out, one.to());
            out.varint(one.keysSent());
            out.varint(one.keysTotal());
        }
    }

    static TransferStatus decode(Epoch epoch, int maxRunning, Input in) throws MalformedException {
        int fetchesLeft = MessageFields.count(in);
        int handoversLeft = MessageFields.count(in);
        int dropsLeft = MessageFields.count(in);
        long keysDone = in.u64();
        long bytesDone = in.u64();
        int count = MessageFields.atMost(maxRunning, in.count(MIN_RUNNING_BYTES), "transfers");
        List<Running> running = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            PartitionId partition = MessageFields.partition(in);
            NodeId from = MessageFields.node(in);
            NodeId to = MessageFields.node(in);
            running.add(new Running(partition, from, to, in.varint(), in.varint()));
        }
        return new TransferStatus(
                epoch, fetchesLeft, handoversLeft, dropsLeft, keysDone, bytesDone, running);
    }
}
