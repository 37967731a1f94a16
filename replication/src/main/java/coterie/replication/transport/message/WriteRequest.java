package coterie.replication.transport.message;

import coterie.replication.api.KeyWrite;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.ReplicationFactors;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.SharedRecord;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.version.CausalContext;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Value;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/** A peer request that stores a record under an ordinary key. */
public sealed interface WriteRequest<R extends PeerReply> extends PeerRequest<R> {

    Key key();

    @Override
    default PartitionId partition(Partitioner partitioner) {
        return partitioner.of(key());
    }

    @Override
    default NodeId replica(NodeId receiver) {
        return receiver;
    }

    /**
     * Asks a replica to merge and keep the record. Answered by {@link PeerReply.Stored} once they
     * are durable there.
     *
     * @param hintFor the primary in whose place the receiver is to keep them as a hint, or null
     *     where it is a primary itself
     * @param timeoutMillis after which nobody waits for the answer any more
     */
    record Replicate(
            long id,
            Epoch epoch,
            Key key,
            SharedRecord record,
            @Nullable NodeId hintFor,
            int timeoutMillis)
            implements WriteRequest<PeerReply.Stored> {

        static final int KIND = 0x02;
        private static final int AS_HINT = 1;

        @Override
        public NodeId replica(NodeId receiver) {
            return hintFor == null ? receiver : hintFor;
        }

        @Override
        public Timing timing() {
            return Timing.PROMPT;
        }

        @Override
        public Class<PeerReply.Stored> replyType() {
            return PeerReply.Stored.class;
        }

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u8(record.copies());
            out.u32(timeoutMillis);
            out.u8(hintFor != null ? AS_HINT : 0);
            if (hintFor != null) {
                MessageFields.putNode(out, hintFor);
            }
            VersionCodec.encode(out, record.siblings());
        }

        static Replicate decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key key = MessageFields.key(in);
            int copies = MessageFields.copies(in);
            int timeoutMillis = MessageFields.count(in);
            NodeId hintFor = (in.u8() & AS_HINT) != 0 ? MessageFields.node(in) : null;
            SharedRecord record = new SharedRecord(VersionCodec.decodeSiblings(in), copies);
            return new Replicate(id, epoch, key, record, hintFor, timeoutMillis);
        }
    }

    /**
     * A {@link Replicate} to a primary, without the values that it should already have. If it lacks
     * one, it rejects the request as unsupported and is sent the whole record.
     */
    record ReplicateDelta(
            long id, Epoch epoch, Key key, SiblingsDelta delta, int copies, int timeoutMillis)
            implements WriteRequest<PeerReply.Stored> {

        static final int KIND = 0x0B;

        @Override
        public Timing timing() {
            return Timing.PROMPT;
        }

        @Override
        public Class<PeerReply.Stored> replyType() {
            return PeerReply.Stored.class;
        }

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u8(copies);
            out.u32(timeoutMillis);
            VersionCodec.encodeOmitted(out, delta);
            VersionCodec.encode(out, delta.outline());
        }

        static ReplicateDelta decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key key = MessageFields.key(in);
            int copies = MessageFields.copies(in);
            int timeoutMillis = MessageFields.count(in);
            BitSet omitted = VersionCodec.decodeOmitted(in);
            SiblingsDelta delta = new SiblingsDelta(VersionCodec.decodeSiblings(in), omitted);
            return new ReplicateDelta(id, epoch, key, delta, copies, timeoutMillis);
        }
    }

    /**
     * Brings a replica what was kept for it as a hint. Answered by {@link PeerReply.Delivered} once
     * it is durable there.
     *
     * @param timeoutMillis after which nobody waits for the answer any more
     */
    record Deliver(long id, Epoch epoch, Key key, SharedRecord record, int timeoutMillis)
            implements WriteRequest<PeerReply.Delivered> {

        static final int KIND = 0x06;

        @Override
        public Class<PeerReply.Delivered> replyType() {
            return PeerReply.Delivered.class;
        }

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u8(record.copies());
            out.u32(timeoutMillis);
            VersionCodec.encode(out, record.siblings());
        }

        static Deliver decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key key = MessageFields.key(in);
            int copies = MessageFields.copies(in);
            int timeoutMillis = MessageFields.count(in);
            SharedRecord record = new SharedRecord(VersionCodec.decodeSiblings(in), copies);
            return new Deliver(id, epoch, key, record, timeoutMillis);
        }
    }

    /**
     * Asks a replica to coordinate a client's write. Answered by {@link PeerReply.Forwarded}; a
     * duplicate, known by sender and id, gets the first one's answer.
     *
     * @param seen the client's context, or null for none
     * @param latestMillis the greatest write time that the client has seen, or null for none
     * @param terms how many replicas shall hold it, and how many must acknowledge
     * @param timeoutMillis what is left of the client's time
     */
    record ForwardWrite(
            long id,
            Epoch epoch,
            Key key,
            @Nullable CausalContext seen,
            @Nullable Long latestMillis,
            KeyWrite action,
            QuorumSpec terms,
            int timeoutMillis,
            boolean isTraced)
            implements WriteRequest<PeerReply.Forwarded> {

        static final int KIND = 0x03;
        private static final int WITH_CONTEXT = 1;
        private static final int SLOPPY = 2;
        private static final int TIMED = 4;
        private static final int SESSION = 8;
        private static final int TRACED = 16;

        /** One whose client was told of no time. */
        public ForwardWrite(
                long id,
                Epoch epoch,
                Key key,
                @Nullable CausalContext seen,
                Value value,
                QuorumSpec terms,
                int timeoutMillis) {
            this(
                    id,
                    epoch,
                    key,
                    seen,
                    null,
                    new KeyWrite.Store(value),
                    terms,
                    timeoutMillis,
                    false);
        }

        @Override
        public Class<PeerReply.Forwarded> replyType() {
            return PeerReply.Forwarded.class;
        }

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u8(
                    (seen != null ? WITH_CONTEXT : 0)
                            | (terms.isSloppy() ? SLOPPY : 0)
                            | (latestMillis != null ? TIMED : 0)
                            | (terms.kind() == Quorum.Kind.SESSION ? SESSION : 0)
                            | (isTraced ? TRACED : 0));
            out.u8(terms.n());
            MessageFields.putRequired(out, terms.count());
            out.u32(timeoutMillis);
            if (seen != null) {
                VersionCodec.encode(out, seen);
            }
            KeyWriteCodec.encode(out, action);
            if (latestMillis != null) {
                out.u64(latestMillis);
            }
            if (terms.kind() == Quorum.Kind.SESSION) {
                out.u16(terms.earlierN().bits());
            }
        }

        static ForwardWrite decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key key = MessageFields.key(in);
            int flags = in.u8();
            int n = MessageFields.copies(in);
            ReplicaCount count = MessageFields.required(in, n);
            int timeoutMillis = MessageFields.count(in);
            CausalContext seen =
                    (flags & WITH_CONTEXT) != 0 ? VersionCodec.decodeContext(in) : null;
            Quorum.Kind kind = (flags & SLOPPY) != 0 ? Quorum.Kind.SLOPPY : Quorum.Kind.STRICT;
            KeyWrite action = KeyWriteCodec.decode(in);
            Long latestMillis = (flags & TIMED) != 0 ? in.u64() : null;
            QuorumSpec terms =
                    (flags & SESSION) == 0
                            ? new QuorumSpec(n, count, kind)
                            : new QuorumSpec(
                                    n,
                                    count,
                                    Quorum.Kind.SESSION,
                                    new ReplicationFactors(in.u16()));
            return new ForwardWrite(
                    id,
                    epoch,
                    key,
                    seen,
                    latestMillis,
                    action,
                    terms,
                    timeoutMillis,
                    (flags & TRACED) != 0);
        }
    }
}
