package coterie.cluster.message;

import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import org.jspecify.annotations.Nullable;

/**
 * A request from one node to another. It goes to the shard that owns its key or partition.
 *
 * @param <R> the reply if the request is served; otherwise the reply is {@link PeerReply.Refused}
 */
public non-sealed interface PeerRequest<R extends PeerReply> extends Message {

    Class<R> replyType();

    /** The partition whose shard serves it. */
    PartitionId partition(Partitioner partitioner);

    /**
     * Whether the receiver accepts the request regardless of epochs. Otherwise the two nodes'
     * epochs must be equal or adjacent.
     */
    default boolean acceptsAnyEpoch() {
        return false;
    }

    /**
     * The node for which the request stores a record, which must be a replica, or null if it stores
     * no record.
     */
    default @Nullable NodeId targetReplica(NodeId receiver) {
        return null;
    }

    default ResponseTiming responseTiming() {
        return ResponseTiming.DELAYED;
    }

    /** How a request's response time may be interpreted. */
    enum ResponseTiming {
        /** The peer replies without waiting, so the response time measures its latency. */
        IMMEDIATE,
        /** The peer waits at most for its disk, so a long delay suggests that it has failed. */
        PROMPT,
        /**
         * The peer may wait for other nodes or be throttled, so a delay does not indicate a
         * failure.
         */
        DELAYED
    }

    /**
     * Checks that the shard that owns the partition is alive. It replies immediately with {@link
     * PeerReply.Ack}.
     */
    record Probe(long id, Epoch epoch, PartitionId partition)
            implements PeerRequest<PeerReply.Ack> {

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return partition;
        }

        @Override
        public boolean acceptsAnyEpoch() {
            return true;
        }

        @Override
        public ResponseTiming responseTiming() {
            return ResponseTiming.PROMPT;
        }

        @Override
        public Class<PeerReply.Ack> replyType() {
            return PeerReply.Ack.class;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
        }

        static Probe decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Probe(id, epoch, MessageFields.readPartition(in));
        }
    }
}
