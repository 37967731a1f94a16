package coterie.features.strong.register;

import static coterie.cluster.message.MessageTable.row;

import coterie.cluster.api.StrongRequest;
import coterie.cluster.message.MessageFields;
import coterie.cluster.message.MessageTable;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.RegisterCodec;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.merkle.SegmentQuery;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A request between nodes about strong keys. It is rejected if their epochs differ.
 *
 * @param <R> the reply
 */
public sealed interface RegisterRequest<R extends RegisterReply> extends PeerRequest<R> {

    /** The maximum number of registers per {@link Fetch} or {@link Compare}. */
    int MAX_REGISTERS = 512;

    /** A page ends at this many bytes of values, but always includes its first register. */
    int MAX_PAGE_BYTES = 512 << 10;

    static MessageTable messages() {
        return MessageTable.of(
                row(0x20, AcceptorCall.class, AcceptorCall::decode),
                row(0x21, Propose.class, Propose::decode),
                row(0x22, Fetch.class, Fetch::decode),
                row(0x24, Compare.class, Compare::decode),
                row(0x25, TreeNode.class, TreeNode::decode),
                row(0x26, Segments.class, Segments::decode),
                row(
                        0xB0,
                        RegisterReply.AcceptorResponse.class,
                        RegisterReply.AcceptorResponse::decode),
                row(0xB1, RegisterReply.ProposeReply.class, RegisterReply.ProposeReply::decode),
                row(0xB2, RegisterReply.Registers.class, RegisterReply.Registers::decode),
                row(0xB4, RegisterReply.StaleKeys.class, RegisterReply.StaleKeys::decode),
                row(0xB5, RegisterReply.Digests.class, RegisterReply.Digests::decode));
    }

    /** The request's handler compares the epochs itself. */
    @Override
    default boolean acceptsAnyEpoch() {
        return true;
    }

    /** A request to an acceptor. The reply is {@link RegisterReply.AcceptorResponse}. */
    record AcceptorCall(long id, Epoch epoch, Key key, AcceptorRequest request, int timeoutMillis)
            implements RegisterRequest<RegisterReply.AcceptorResponse> {

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return partitioner.of(key);
        }

        @Override
        public ResponseTiming responseTiming() {
            return request instanceof AcceptorRequest.Read
                    ? ResponseTiming.IMMEDIATE
                    : ResponseTiming.PROMPT;
        }

        @Override
        public Class<RegisterReply.AcceptorResponse> replyType() {
            return RegisterReply.AcceptorResponse.class;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u32(timeoutMillis);
            AcceptorMessageCodec.encode(out, request);
        }

        static AcceptorCall decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key key = MessageFields.readKey(in);
            int timeoutMillis = MessageFields.readNonNegativeInt(in);
            return new AcceptorCall(
                    id, epoch, key, AcceptorMessageCodec.decodeRequest(in), timeoutMillis);
        }
    }

    /**
     * Forwards a client's request to the key's proposer. The reply is {@link
     * RegisterReply.ProposeReply}. A duplicated write, recognised by sender and id, gets the reply
     * of the original.
     *
     * @param action a write, or a read that needs a Paxos round
     * @param fencingToken the client's fencing token, or null
     */
    record Propose(
            long id,
            Epoch epoch,
            Key key,
            StrongRequest.Action action,
            @Nullable FencingToken fencingToken,
            int timeoutMillis,
            boolean isTraced)
            implements RegisterRequest<RegisterReply.ProposeReply> {

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return partitioner.of(key);
        }

        @Override
        public Class<RegisterReply.ProposeReply> replyType() {
            return RegisterReply.ProposeReply.class;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u32(timeoutMillis);
            StrongCodec.encode(out, action);
            RegisterCodec.encode(out, fencingToken);
            out.u8(isTraced ? 1 : 0);
            if (action instanceof StrongRequest.PlaceIntent intend && intend.mayWait()) {
                out.u8(1);
            }
        }

        static Propose decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key key = MessageFields.readKey(in);
            int timeoutMillis = MessageFields.readNonNegativeInt(in);
            StrongRequest.Action action = StrongCodec.decodeAction(in);
            FencingToken fencingToken = RegisterCodec.decodeFencingToken(in);
            boolean isTraced = in.u8() != 0;
            if (action instanceof StrongRequest.PlaceIntent intend
                    && in.remaining() > 0
                    && in.u8() == 1) {
                action =
                        new StrongRequest.PlaceIntent(
                                intend.intent(), intend.condition(), true, intend.increment());
            }
            return new Propose(id, epoch, key, action, fencingToken, timeoutMillis, isTraced);
        }
    }

    /**
     * Requests the next page of a partition's registers, for a replica that is catching up. The
     * reply is {@link RegisterReply.Registers}, or a rejection if the receiver is itself
     * incomplete.
     *
     * @param after the last key of the previous page, or null
     * @param isSalvaging whether incomplete data is acceptable, because an operator has accepted a
     *     data loss
     */
    record Fetch(
            long id, Epoch epoch, PartitionId partition, @Nullable Key after, boolean isSalvaging)
            implements RegisterRequest<RegisterReply.Registers> {

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return partition;
        }

        @Override
        public Class<RegisterReply.Registers> replyType() {
            return RegisterReply.Registers.class;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            MessageFields.putOptionalKey(out, after);
            out.u8(isSalvaging ? 1 : 0);
        }

        static Fetch decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Fetch(
                    id,
                    epoch,
                    MessageFields.readPartition(in),
                    MessageFields.readOptionalKey(in),
                    in.u8() != 0);
        }
    }

    /**
     * Asks a replica on which keys it is behind the sender. The reply is {@link
     * RegisterReply.StaleKeys}.
     *
     * @param ballots the ballot of the sender's state for each key to compare
     */
    record Compare(long id, Epoch epoch, PartitionId partition, SortedMap<Key, Ballot> ballots)
            implements RegisterRequest<RegisterReply.StaleKeys> {

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return partition;
        }

        @Override
        public Class<RegisterReply.StaleKeys> replyType() {
            return RegisterReply.StaleKeys.class;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            out.varint(ballots.size());
            ballots.forEach((key, ballot) -> {
                MessageFields.putKey(out, key);
                RegisterCodec.encode(out, ballot);
            });
        }

        static Compare decode(long id, Epoch epoch, Input in) throws MalformedException {
            PartitionId partition = MessageFields.readPartition(in);
            int count =
                    MessageFields.requireAtMost(MAX_REGISTERS, in.count(Long.BYTES), "registers");
            SortedMap<Key, Ballot> ballots = new TreeMap<>();
            for (int i = 0; i < count; i++) {
                ballots.put(MessageFields.readKey(in), RegisterCodec.decodeBallot(in));
            }
            return new Compare(id, epoch, partition, ballots);
        }
    }

    /**
     * Requests the digests of the children of a node in the registers' Merkle tree. The reply is
     * {@link RegisterReply.Digests}.
     */
    record TreeNode(long id, Epoch epoch, PartitionId partition, int level, int index)
            implements RegisterRequest<RegisterReply.Digests> {

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return partition;
        }

        @Override
        public Class<RegisterReply.Digests> replyType() {
            return RegisterReply.Digests.class;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            out.u8(level);
            out.u32(index);
        }

        static TreeNode decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new TreeNode(
                    id,
                    epoch,
                    MessageFields.readPartition(in),
                    in.u8(),
                    MessageFields.readNonNegativeInt(in));
        }
    }

    /**
     * Requests the digests of the registers between some keys of a collection. The reply is {@link
     * RegisterReply.Digests}.
     */
    record Segments(long id, Epoch epoch, PartitionId partition, List<Key> boundaries)
            implements RegisterRequest<RegisterReply.Digests> {

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return partition;
        }

        @Override
        public Class<RegisterReply.Digests> replyType() {
            return RegisterReply.Digests.class;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            out.u8(boundaries.size());
            boundaries.forEach(key -> MessageFields.putKey(out, key));
        }

        static Segments decode(long id, Epoch epoch, Input in) throws MalformedException {
            PartitionId partition = MessageFields.readPartition(in);
            int count =
                    MessageFields.requireAtMost(SegmentQuery.MAX_RANGES + 1, in.u8(), "boundaries");
            List<Key> boundaries = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                boundaries.add(MessageFields.readKey(in));
            }
            return new Segments(id, epoch, partition, boundaries);
        }
    }
}
