package coterie.replication.transport.message;

import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.StoredRecord;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.merkle.VersionDigest;
import org.jspecify.annotations.Nullable;

/**
 * A request from one node to another. It goes to the shard that owns its key or partition.
 *
 * @param <R> the reply if the request is served; otherwise the reply is {@link PeerReply.Refused}
 */
public sealed interface PeerRequest<R extends PeerReply> extends Message
        permits PeerRequest.Read,
                WriteRequest,
                PeerRequest.ListKeys,
                PeerRequest.Probe,
                PeerRequest.ReportRequest,
                FeedPeerRequest,
                PeerRequest.ReadRange,
                RegisterRequest,
                RepairRequest {

    /** The type of its reply. */
    Class<R> replyType();

    /** The partition whose shard serves it. */
    PartitionId partition(Partitioner partitioner);

    /** Whether a node at any epoch takes it. Otherwise the epochs must be equal or adjacent. */
    default boolean acceptsAnyEpoch() {
        return false;
    }

    /** The node that it stores a record for, which must be a replica; null if it stores none. */
    default @Nullable NodeId targetReplica(NodeId receiver) {
        return null;
    }

    default ResponseTiming responseTiming() {
        return ResponseTiming.DELAYED;
    }

    /** What the time until the reply says about the peer. */
    enum ResponseTiming {
        /** It waits for nothing, so it measures how near the peer is. */
        IMMEDIATE,
        /** It waits at most for the peer's disk, so a long silence makes the peer suspect. */
        PROMPT,
        /** It waits for other nodes or for the background budget. */
        DELAYED
    }

    /**
     * Asks what a replica holds under the key. Answered by {@link PeerReply.ReadReply}.
     *
     * @param n the N of the read, and
     * @param r its R: the receiver says whether its reply counts towards them
     * @param withHints whether what it keeps for other members counts, too
     * @param knownDigest the digest of a record that the sender has, and need not be sent; null for
     *     none
     */
    record Read(
            long id,
            Epoch epoch,
            Key key,
            int n,
            int r,
            boolean withHints,
            @Nullable VersionDigest knownDigest)
            implements PeerRequest<PeerReply.ReadReply> {

        static final int KIND = 0x01;
        private static final int WITH_HINTS = 1;
        private static final int WITH_KNOWN_DIGEST = 2;

        /** One that asks for the record in any case. */
        public Read(long id, Epoch epoch, Key key, int n, int r, boolean withHints) {
            this(id, epoch, key, n, r, withHints, null);
        }

        /**
         * One for which the receiver counts only if it knows all that any node may have told it.
         */
        public static Read requiringFullVerification(long id, Epoch epoch, Key key) {
            return new Read(
                    id,
                    epoch,
                    key,
                    StoredRecord.MAX_REPLICA_COUNT,
                    StoredRecord.MAX_REPLICA_COUNT,
                    false);
        }

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return partitioner.of(key);
        }

        @Override
        public ResponseTiming responseTiming() {
            return ResponseTiming.IMMEDIATE;
        }

        @Override
        public Class<PeerReply.ReadReply> replyType() {
            return PeerReply.ReadReply.class;
        }

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u8(n);
            out.u8(r);
            out.u8((withHints ? WITH_HINTS : 0) | (knownDigest != null ? WITH_KNOWN_DIGEST : 0));
            if (knownDigest != null) {
                MessageFields.putDigest(out, knownDigest);
            }
        }

        static Read decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key key = MessageFields.readKey(in);
            int n = MessageFields.readReplicaCount(in);
            int r = MessageFields.readReplicaCount(in);
            int flags = in.u8();
            return new Read(
                    id,
                    epoch,
                    key,
                    n,
                    r,
                    (flags & WITH_HINTS) != 0,
                    (flags & WITH_KNOWN_DIGEST) != 0 ? MessageFields.readDigest(in) : null);
        }
    }

    /**
     * Asks for the next live keys of a bucket in one partition. Answered by {@link PeerReply.Keys}.
     */
    @SuppressWarnings("ArrayRecordComponent") // a message, compared by nobody
    record ListKeys(
            long id,
            Epoch epoch,
            PartitionId partition,
            String bucket,
            byte[] prefix,
            byte @Nullable [] after,
            int limit)
            implements PeerRequest<PeerReply.Keys> {

        static final int KIND = 0x04;
        private static final int WITH_AFTER = 1;

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return partition;
        }

        @Override
        public ResponseTiming responseTiming() {
            return ResponseTiming.PROMPT;
        }

        @Override
        public Class<PeerReply.Keys> replyType() {
            return PeerReply.Keys.class;
        }

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            MessageFields.putBucket(out, bucket);
            out.u8(after != null ? WITH_AFTER : 0);
            out.u32(limit);
            MessageFields.putBytes(out, prefix);
            if (after != null) {
                MessageFields.putBytes(out, after);
            }
        }

        static ListKeys decode(long id, Epoch epoch, Input in) throws MalformedException {
            PartitionId partition = MessageFields.readPartition(in);
            String bucket = MessageFields.readBucket(in);
            int flags = in.u8();
            int limit = MessageFields.readNonNegativeInt(in);
            byte[] prefix = MessageFields.readBytes(in);
            byte @Nullable [] after =
                    (flags & WITH_AFTER) != 0 ? MessageFields.readBytes(in) : null;
            return new ListKeys(id, epoch, partition, bucket, prefix, after, limit);
        }
    }

    /** Asks for one page of a range of ordinary or strong keys. */
    record ReadRange(long id, Epoch epoch, RangeFetch fetch)
            implements PeerRequest<PeerReply.RangePage> {

        static final int KIND = 0x0C;

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return fetch.keys().partition();
        }

        @Override
        public ResponseTiming responseTiming() {
            return ResponseTiming.PROMPT;
        }

        @Override
        public Class<PeerReply.RangePage> replyType() {
            return PeerReply.RangePage.class;
        }

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            fetch.encode(out);
        }
    }

    /**
     * Checks that the shard that owns the partition is alive. Answered immediately by {@link
     * PeerReply.Ack}. An older node rejects it, which proves the same.
     */
    record Probe(long id, Epoch epoch, PartitionId partition)
            implements PeerRequest<PeerReply.Ack> {

        static final int KIND = 0x09;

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
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
        }

        static Probe decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Probe(id, epoch, MessageFields.readPartition(in));
        }
    }

    /** A request for a node's status report. It goes to the node's first shard. */
    record ReportRequest(long id, Epoch epoch, String topic)
            implements PeerRequest<PeerReply.ReportReply> {

        static final int KIND = 0x0A;

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return PartitionId.of(0);
        }

        @Override
        public boolean acceptsAnyEpoch() {
            return true;
        }

        @Override
        public Class<PeerReply.ReportReply> replyType() {
            return PeerReply.ReportReply.class;
        }

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.text(topic);
        }

        static ReportRequest decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new ReportRequest(id, epoch, in.text());
        }
    }
}
