package coterie.replication.replica;

import static coterie.cluster.message.MessageTable.row;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.ExtraQuorum;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.bucket.ReplicationFactors;
import coterie.cluster.message.MessageFields;
import coterie.cluster.message.MessageTable;
import coterie.cluster.message.OutcomeCodec;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Observation;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.MapPatch;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A peer request that stores a record under an ordinary key. */
public sealed interface WriteRequest<R extends PeerReply> extends PeerRequest<R> {

    Key key();

    static MessageTable messages() {
        return MessageTable.of(
                row(0x02, Replicate.class, Replicate::decode),
                row(0x03, ForwardWrite.class, ForwardWrite::decode),
                row(0x06, DeliverHint.class, DeliverHint::decode),
                row(0x0B, ReplicateDelta.class, ReplicateDelta::decode),
                row(0x0E, ReplicateGroup.class, ReplicateGroup::decode),
                row(0x0F, ReplicatePatch.class, ReplicatePatch::decode),
                row(0x83, ForwardReply.class, ForwardReply::decode),
                row(0x87, HintDelivered.class, HintDelivered::decode));
    }

    @Override
    default PartitionId partition(Partitioner partitioner) {
        return partitioner.of(key());
    }

    @Override
    default NodeId targetReplica(NodeId receiver) {
        return receiver;
    }

    /**
     * Asks a replica to merge and store the record. It replies with {@link PeerReply.Stored} once
     * the record is durable.
     *
     * @param hintFor the primary for which the receiver must store the record as a hint, or null if
     *     the receiver is a primary itself
     * @param timeoutMillis how long the sender waits for the reply
     */
    record Replicate(
            long id,
            Epoch epoch,
            Key key,
            ReplicatedRecord record,
            @Nullable NodeId hintFor,
            int timeoutMillis)
            implements WriteRequest<PeerReply.Stored> {

        private static final int AS_HINT = 1;

        @Override
        public NodeId targetReplica(NodeId receiver) {
            return hintFor == null ? receiver : hintFor;
        }

        @Override
        public ResponseTiming responseTiming() {
            return ResponseTiming.PROMPT;
        }

        @Override
        public Class<PeerReply.Stored> replyType() {
            return PeerReply.Stored.class;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u8(record.replicaCount());
            out.u32(timeoutMillis);
            out.u8(hintFor != null ? AS_HINT : 0);
            if (hintFor != null) {
                MessageFields.putNode(out, hintFor);
            }
            VersionCodec.encode(out, record.siblings());
        }

        static Replicate decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key key = MessageFields.readKey(in);
            int replicaCount = MessageFields.readReplicaCount(in);
            int timeoutMillis = MessageFields.readNonNegativeInt(in);
            NodeId hintFor = (in.u8() & AS_HINT) != 0 ? MessageFields.readNode(in) : null;
            ReplicatedRecord record =
                    new ReplicatedRecord(VersionCodec.decodeSiblings(in), replicaCount);
            return new Replicate(id, epoch, key, record, hintFor, timeoutMillis);
        }
    }

    /**
     * A {@link Replicate} of several small records to a primary, which acknowledges them once all
     * are durable. It rejects the request as unsupported unless the keys belong to one of its
     * shards.
     */
    record ReplicateGroup(long id, Epoch epoch, List<KeyedRecord> records, int timeoutMillis)
            implements WriteRequest<PeerReply.Stored> {

        public static final int MAX_RECORDS = 128;

        public record KeyedRecord(Key key, ReplicatedRecord record) {}

        @Override
        public Key key() {
            return records.getFirst().key();
        }

        @Override
        public ResponseTiming responseTiming() {
            return ResponseTiming.PROMPT;
        }

        @Override
        public Class<PeerReply.Stored> replyType() {
            return PeerReply.Stored.class;
        }

        @Override
        public void encode(Output out) {
            out.u32(timeoutMillis);
            out.varint(records.size());
            for (KeyedRecord each : records) {
                MessageFields.putKey(out, each.key());
                out.u8(each.record().replicaCount());
                VersionCodec.encode(out, each.record().siblings());
            }
        }

        static ReplicateGroup decode(long id, Epoch epoch, Input in) throws MalformedException {
            int timeoutMillis = MessageFields.readNonNegativeInt(in);
            int count = MessageFields.requireAtMost(MAX_RECORDS, in.count(1), "records");
            if (count == 0) {
                throw new MalformedException("a group must have a record");
            }
            List<KeyedRecord> records = new ArrayList<>(count);
            while (records.size() < count) {
                Key key = MessageFields.readKey(in);
                int replicaCount = MessageFields.readReplicaCount(in);
                ReplicatedRecord record =
                        new ReplicatedRecord(VersionCodec.decodeSiblings(in), replicaCount);
                records.add(new KeyedRecord(key, record));
            }
            return new ReplicateGroup(id, epoch, records, timeoutMillis);
        }
    }

    /**
     * A {@link Replicate} to a primary, without the values that it should already have. If it lacks
     * one, it rejects the request as unsupported and is sent the whole record.
     */
    record ReplicateDelta(
            long id, Epoch epoch, Key key, SiblingsDelta delta, int replicaCount, int timeoutMillis)
            implements WriteRequest<PeerReply.Stored> {

        @Override
        public ResponseTiming responseTiming() {
            return ResponseTiming.PROMPT;
        }

        @Override
        public Class<PeerReply.Stored> replyType() {
            return PeerReply.Stored.class;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u8(replicaCount);
            out.u32(timeoutMillis);
            VersionCodec.encodeOmitted(out, delta);
            VersionCodec.encode(out, delta.partialSiblings());
        }

        static ReplicateDelta decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key key = MessageFields.readKey(in);
            int replicaCount = MessageFields.readReplicaCount(in);
            int timeoutMillis = MessageFields.readNonNegativeInt(in);
            BitSet omitted = VersionCodec.decodeOmitted(in);
            SiblingsDelta delta = new SiblingsDelta(VersionCodec.decodeSiblings(in), omitted);
            return new ReplicateDelta(id, epoch, key, delta, replicaCount, timeoutMillis);
        }
    }

    /**
     * A {@link Replicate} of one update of a large map, to a primary. If that lacks an earlier
     * update, it rejects the request as unsupported and is sent the whole record.
     */
    record ReplicatePatch(
            long id, Epoch epoch, Key key, MapPatch patch, int replicaCount, int timeoutMillis)
            implements WriteRequest<PeerReply.Stored> {

        @Override
        public ResponseTiming responseTiming() {
            return ResponseTiming.PROMPT;
        }

        @Override
        public Class<PeerReply.Stored> replyType() {
            return PeerReply.Stored.class;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u8(replicaCount);
            out.u32(timeoutMillis);
            VersionCodec.encode(out, patch);
        }

        static ReplicatePatch decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key key = MessageFields.readKey(in);
            int replicaCount = MessageFields.readReplicaCount(in);
            int timeoutMillis = MessageFields.readNonNegativeInt(in);
            return new ReplicatePatch(
                    id, epoch, key, VersionCodec.decodePatch(in), replicaCount, timeoutMillis);
        }
    }

    /**
     * Delivers a hint to the replica for which it was stored. That replica replies with {@link
     * WriteRequest.HintDelivered} once the record is durable.
     *
     * @param timeoutMillis how long the sender waits for the reply
     */
    record DeliverHint(long id, Epoch epoch, Key key, ReplicatedRecord record, int timeoutMillis)
            implements WriteRequest<WriteRequest.HintDelivered> {

        @Override
        public Class<WriteRequest.HintDelivered> replyType() {
            return WriteRequest.HintDelivered.class;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u8(record.replicaCount());
            out.u32(timeoutMillis);
            VersionCodec.encode(out, record.siblings());
        }

        static DeliverHint decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key key = MessageFields.readKey(in);
            int replicaCount = MessageFields.readReplicaCount(in);
            int timeoutMillis = MessageFields.readNonNegativeInt(in);
            ReplicatedRecord record =
                    new ReplicatedRecord(VersionCodec.decodeSiblings(in), replicaCount);
            return new DeliverHint(id, epoch, key, record, timeoutMillis);
        }
    }

    /**
     * Asks a replica to coordinate a client's write. The reply is {@link
     * WriteRequest.ForwardReply}. A duplicate, recognised by sender and id, gets the reply of the
     * original.
     *
     * @param context the client's context, or null
     * @param latestMillis the latest write timestamp that the client has seen, or null
     * @param quorum how many replicas store the write, and how many must acknowledge it
     * @param timeoutMillis the remainder of the client's timeout
     * @param refuseAfterMillis if not 0, the sender has another coordinator, so the receiver should
     *     refuse if its storage has not applied the write by then
     */
    record ForwardWrite(
            long id,
            Epoch epoch,
            Key key,
            @Nullable CausalContext context,
            @Nullable Long latestMillis,
            KeyWrite action,
            QuorumSpec quorum,
            int timeoutMillis,
            boolean isTraced,
            WriteOptions options,
            int refuseAfterMillis)
            implements WriteRequest<WriteRequest.ForwardReply> {

        private static final int WITH_CONTEXT = 1;
        private static final int SLOPPY = 2;
        private static final int WITH_TIMESTAMP = 4;
        private static final int SESSION = 8;
        private static final int TRACED = 16;
        private static final int LOCAL = 32;
        private static final int OVERWRITES = 64;
        private static final int MAY_REFUSE = 128;

        // The flags of the optional tail.
        private static final int WITH_R = 1;
        private static final int WITH_ATTEMPT = 2;
        private static final int WITH_DIGEST = 4;
        private static final int WITH_AGE = 8;
        private static final int KEEPS_EXPIRY = 16;
        private static final int WITH_OBSERVATION = 32;

        public ForwardWrite {
            options = options.resolvedAs(quorum);
        }

        /** Creates an untraced write of a value, without a timestamp from the client. */
        public ForwardWrite(
                long id,
                Epoch epoch,
                Key key,
                @Nullable CausalContext context,
                Value value,
                QuorumSpec quorum,
                int timeoutMillis) {
            this(
                    id,
                    epoch,
                    key,
                    context,
                    null,
                    new KeyWrite.Store(value),
                    quorum,
                    timeoutMillis,
                    false,
                    WriteOptions.DEFAULT,
                    0);
        }

        @Override
        public Class<WriteRequest.ForwardReply> replyType() {
            return WriteRequest.ForwardReply.class;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u8(
                    (context != null ? WITH_CONTEXT : 0)
                            | (quorum.isSloppy() ? SLOPPY : 0)
                            | (latestMillis != null ? WITH_TIMESTAMP : 0)
                            | (quorum.kind() == Quorum.Kind.SESSION ? SESSION : 0)
                            | (quorum.kind() == Quorum.Kind.LOCAL ? LOCAL : 0)
                            | (isTraced ? TRACED : 0)
                            | (options.overwrites() ? OVERWRITES : 0)
                            | (refuseAfterMillis > 0 ? MAY_REFUSE : 0));
            out.u8(quorum.n());
            MessageFields.putQuorumSize(out, quorum.count());
            out.u32(timeoutMillis);
            if (context != null) {
                VersionCodec.encode(out, context);
            }
            KeyWriteCodec.encode(out, action);
            if (latestMillis != null) {
                out.u64(latestMillis);
            }
            if (quorum.kind() == Quorum.Kind.SESSION) {
                out.u16(quorum.extras().stream().mapToInt(extra -> 1 << extra.n()).sum());
            }
            if (refuseAfterMillis > 0) {
                out.u16(refuseAfterMillis);
            }
            List<ExtraQuorum> extras =
                    quorum.kind() == Quorum.Kind.SESSION ? List.of() : quorum.extras();
            encodeTail(out, extras);
        }

        private void encodeTail(Output out, List<ExtraQuorum> extras) {
            ReplicaCount r = options.r();
            Attempt attempt = options.attempt();
            boolean hasAge =
                    attempt != null
                            && attempt.hasDigest()
                            && options.attemptAgeMillis() != WriteOptions.UNKNOWN_AGE;
            int flags =
                    (r != null ? WITH_R : 0)
                            | (attempt != null ? WITH_ATTEMPT : 0)
                            | (attempt != null && attempt.hasDigest() ? WITH_DIGEST : 0)
                            | (hasAge ? WITH_AGE : 0)
                            | (options.keepsExpiry() ? KEEPS_EXPIRY : 0)
                            | (options.observed().isEmpty() ? 0 : WITH_OBSERVATION);
            if (extras.isEmpty() && flags == 0) {
                return;
            }
            out.u8(extras.size());
            for (ExtraQuorum extra : extras) {
                out.u8(extra.n());
                MessageFields.putQuorumSize(out, extra.count());
                out.u8(extra.isRequired() ? 1 : 0);
            }
            out.u8(flags);
            if (r != null) {
                MessageFields.putQuorumSize(out, r);
            }
            if (attempt != null) {
                VersionCodec.encode(out, attempt);
            }
            if (hasAge) {
                out.u32(Math.toIntExact(options.attemptAgeMillis()));
            }
            if (!options.observed().isEmpty()) {
                options.observed().encode(out);
            }
        }

        private static WriteOptions decodeOptions(Input in, int n, boolean overwrites)
                throws MalformedException {
            int flags = in.remaining() == 0 ? 0 : in.u8();
            return new WriteOptions(
                    null,
                    null,
                    null,
                    (flags & WITH_R) != 0 ? MessageFields.readQuorumSize(in, n) : null,
                    overwrites,
                    (flags & WITH_ATTEMPT) != 0
                            ? VersionCodec.decodeAttempt(in, (flags & WITH_DIGEST) != 0)
                            : null,
                    (flags & WITH_AGE) != 0
                            ? MessageFields.readNonNegativeInt(in)
                            : WriteOptions.UNKNOWN_AGE,
                    (flags & KEEPS_EXPIRY) != 0,
                    (flags & WITH_OBSERVATION) != 0 ? Observation.decode(in) : Observation.NONE);
        }

        static ForwardWrite decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key key = MessageFields.readKey(in);
            int flags = in.u8();
            int n = MessageFields.readReplicaCount(in);
            ReplicaCount count = MessageFields.readQuorumSize(in, n);
            int timeoutMillis = MessageFields.readNonNegativeInt(in);
            CausalContext context =
                    (flags & WITH_CONTEXT) != 0 ? VersionCodec.decodeContext(in) : null;
            Quorum.Kind primariesOnly =
                    (flags & LOCAL) != 0 ? Quorum.Kind.LOCAL : Quorum.Kind.STRICT;
            Quorum.Kind kind = (flags & SLOPPY) != 0 ? Quorum.Kind.SLOPPY : primariesOnly;
            KeyWrite action = KeyWriteCodec.decode(in);
            Long latestMillis = (flags & WITH_TIMESTAMP) != 0 ? in.u64() : null;
            QuorumSpec quorum =
                    (flags & SESSION) == 0
                            ? new QuorumSpec(n, count, kind)
                            : new QuorumSpec(n, count, Quorum.Kind.SESSION)
                                    .withMajoritiesOf(new ReplicationFactors(in.u16()));
            int refuseAfterMillis = (flags & MAY_REFUSE) != 0 ? in.u16() : 0;
            if (in.remaining() > 0) {
                for (int remaining = in.u8(); remaining > 0; remaining--) {
                    int earlierN = MessageFields.readReplicaCount(in);
                    quorum =
                            quorum.with(
                                    ExtraQuorum.expected(
                                                    earlierN,
                                                    MessageFields.readQuorumSize(in, earlierN))
                                            .requiredIf(in.u8() != 0));
                }
            }
            return new ForwardWrite(
                    id,
                    epoch,
                    key,
                    context,
                    latestMillis,
                    action,
                    quorum,
                    timeoutMillis,
                    (flags & TRACED) != 0,
                    decodeOptions(in, n, (flags & OVERWRITES) != 0),
                    refuseAfterMillis);
        }
    }

    /**
     * The hint is durable at the replica.
     *
     * @param pauseMillis how long the sender must wait before it sends the next hint
     */
    record HintDelivered(long id, Epoch epoch, int pauseMillis) implements PeerReply {

        @Override
        public void encode(Output out) {
            out.u32(pauseMillis);
        }

        static HintDelivered decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new HintDelivered(id, epoch, MessageFields.readNonNegativeInt(in));
        }
    }

    /** The result of a forwarded write. */
    record ForwardReply(long id, Epoch epoch, WriteOutcome outcome) implements PeerReply {

        @Override
        public void encode(Output out) {
            OutcomeCodec.encode(outcome, out);
        }

        /** Returns null for an outcome that only a newer version knows. */
        static @Nullable ForwardReply decode(long id, Epoch epoch, Input in)
                throws MalformedException {
            WriteOutcome outcome = OutcomeCodec.decode(in);
            return outcome == null ? null : new ForwardReply(id, epoch, outcome);
        }
    }
}
