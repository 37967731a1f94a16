package coterie.cluster.message;

import coterie.cluster.message.PeerReply.PartitionPage;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.ShardMap;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.EntrySelection;
import coterie.storage.version.Receipt;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request from one node to another. It goes to the shard that owns its key or partition.
 *
 * @param <R> the reply if the request is served; otherwise the reply is {@link PeerReply.Refused}
 */
public sealed interface PeerRequest<R extends PeerReply> extends Message
        permits PeerRequest.Read,
                WriteRequest,
                PeerRequest.ListPartitions,
                PeerRequest.Probe,
                PeerRequest.ReportRequest,
                PeerRequest.AcceptLoss,
                PeerRequest.IsCopied,
                FeedPeerRequest,
                PeerRequest.ReadRange,
                RegisterRequest,
                RepairRequest {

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
     * Requests a replica's record of the key. The reply is {@link PeerReply.ReadReply}.
     *
     * @param n the read's N
     * @param r the read's R; the receiver uses N and R to decide whether its reply counts towards
     *     the quorum
     * @param withHints whether to include the hints that the receiver stores for other members
     * @param knownDigest the digest of a record that the sender already has, so that the reply can
     *     omit it; or null
     * @param selection the only siblings that the reply needs, or null for all
     * @param others further keys, which the receiver may answer in the same reply
     */
    record Read(
            long id,
            Epoch epoch,
            Key key,
            int n,
            int r,
            boolean withHints,
            @Nullable VersionDigest knownDigest,
            @Nullable EntrySelection selection,
            List<OtherKey> others)
            implements PeerRequest<PeerReply.ReadReply> {

        public static final int MAX_OTHERS = 127;

        private static final int WITH_HINTS = 1;
        private static final int WITH_KNOWN_DIGEST = 2;
        private static final int ONLY_MARKERS = 4;
        private static final int WITH_REGISTERS = 8;
        private static final int WITH_RECEIPT = 16;
        private static final int WITH_OTHERS = 32;

        public record OtherKey(Key key, @Nullable VersionDigest knownDigest) {}

        /** Creates a read of one key. */
        public Read(
                long id,
                Epoch epoch,
                Key key,
                int n,
                int r,
                boolean withHints,
                @Nullable VersionDigest knownDigest,
                @Nullable EntrySelection selection) {
            this(id, epoch, key, n, r, withHints, knownDigest, selection, List.of());
        }

        /** Creates a read whose reply always includes the record. */
        public Read(long id, Epoch epoch, Key key, int n, int r, boolean withHints) {
            this(id, epoch, key, n, r, withHints, null, null);
        }

        /**
         * Creates a read whose reply counts as verified only if the receiver has every write that
         * any node may have sent it.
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
        public void encode(Output out) {
            List<Integer> hashes = selection == null ? List.of() : selection.identityHashes();
            Receipt receipt = selection == null ? null : selection.receipt();
            MessageFields.putKey(out, key);
            out.u8(n);
            out.u8(r);
            out.u8(
                    (withHints ? WITH_HINTS : 0)
                            | (knownDigest != null ? WITH_KNOWN_DIGEST : 0)
                            | (selection != null ? ONLY_MARKERS : 0)
                            | (hashes.isEmpty() ? 0 : WITH_REGISTERS)
                            | (receipt != null ? WITH_RECEIPT : 0)
                            | (others.isEmpty() ? 0 : WITH_OTHERS));
            if (knownDigest != null) {
                MessageFields.putDigest(out, knownDigest);
            }
            if (!hashes.isEmpty()) {
                out.varint(hashes.size());
                hashes.forEach(out::u32);
            }
            if (receipt != null) {
                out.u64(receipt.idHash());
                out.u32(receipt.digest());
            }
            if (!others.isEmpty()) {
                out.varint(others.size());
                others.forEach(other -> encode(out, other));
            }
        }

        private static void encode(Output out, OtherKey other) {
            MessageFields.putKey(out, other.key());
            out.u8(other.knownDigest() == null ? 0 : WITH_KNOWN_DIGEST);
            if (other.knownDigest() != null) {
                MessageFields.putDigest(out, other.knownDigest());
            }
        }

        private static @Nullable VersionDigest decodeDigest(Input in, int flags)
                throws MalformedException {
            return (flags & WITH_KNOWN_DIGEST) != 0 ? MessageFields.readDigest(in) : null;
        }

        private static List<OtherKey> decodeOthers(Input in) throws MalformedException {
            int count = MessageFields.requireAtMost(MAX_OTHERS, in.count(1), "other keys");
            List<OtherKey> others = new ArrayList<>(count);
            while (others.size() < count) {
                others.add(new OtherKey(MessageFields.readKey(in), decodeDigest(in, in.u8())));
            }
            return others;
        }

        private static EntrySelection decodeSelection(Input in, int flags)
                throws MalformedException {
            List<Integer> hashes = new ArrayList<>();
            int count = (flags & WITH_REGISTERS) != 0 ? in.count(Integer.BYTES) : 0;
            while (hashes.size() < count) {
                hashes.add(in.u32());
            }
            return new EntrySelection(
                    hashes, (flags & WITH_RECEIPT) != 0 ? new Receipt(in.u64(), in.u32()) : null);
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
                    decodeDigest(in, flags),
                    (flags & ONLY_MARKERS) != 0 ? decodeSelection(in, flags) : null,
                    (flags & WITH_OTHERS) != 0 ? decodeOthers(in) : List.of());
        }
    }

    /** Asks for one page of a range of ordinary or strong keys. */
    record ReadRange(long id, Epoch epoch, RangeFetch fetch)
            implements PeerRequest<PeerReply.RangePage> {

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
        public void encode(Output out) {
            fetch.encode(out);
        }

        static ReadRange decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new ReadRange(id, epoch, RangeFetch.decode(in));
        }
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

    /** A request for a node's status report. It goes to the node's first shard. */
    record ReportRequest(long id, Epoch epoch, String topic)
            implements PeerRequest<PeerReply.ReportReply> {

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
        public void encode(Output out) {
            out.text(topic);
        }

        static ReportRequest decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new ReportRequest(id, epoch, in.text());
        }
    }

    /**
     * An operator gives up all lost keys and ranges of the partition's shard.
     *
     * @param bucket limits that to a dropped bucket's ranges
     */
    record AcceptLoss(long id, Epoch epoch, PartitionId partition, @Nullable String bucket)
            implements PeerRequest<PeerReply.LossAccepted> {

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return partition;
        }

        @Override
        public Class<PeerReply.LossAccepted> replyType() {
            return PeerReply.LossAccepted.class;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            if (bucket != null) {
                out.text(bucket);
            }
        }

        static AcceptLoss decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new AcceptLoss(
                    id,
                    epoch,
                    MessageFields.readPartition(in),
                    in.remaining() == 0 ? null : in.text());
        }
    }

    /**
     * Asks whether a shard has done its part of a bucket's change of n or w, in this epoch.
     *
     * @param partition any partition of the shard
     */
    record IsCopied(long id, Epoch epoch, PartitionId partition, String bucket, long checkId)
            implements PeerRequest<PeerReply.Copied> {
        @Override
        public PartitionId partition(Partitioner partitioner) {
            return partition;
        }

        @Override
        public Class<PeerReply.Copied> replyType() {
            return PeerReply.Copied.class;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            out.text(bucket);
            out.u64(checkId);
        }

        static IsCopied decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new IsCopied(id, epoch, MessageFields.readPartition(in), in.text(), in.u64());
        }
    }

    /**
     * Requests the next keys of a bucket in several partitions. It goes to the shard of the first
     * partition, which serves those that it owns. Deleted strong keys come as runs.
     *
     * @param limit how many keys are needed of all these partitions together
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record ListPartitions(
            long id,
            Epoch epoch,
            boolean isStrong,
            String bucket,
            byte[] prefix,
            int limit,
            List<Start> starts)
            implements PeerRequest<ListPartitions.Pages> {

        private static final int MIN_START_BYTES = 3;

        public ListPartitions {
            if (starts.isEmpty()) {
                throw new IllegalArgumentException("a listing must name a partition");
            }
        }

        /** A partition, and the key after which to list it. */
        public record Start(PartitionId partition, byte @Nullable [] after) {}

        /** The partitions that a receiver with this many shards serves. */
        public List<Start> servedBy(int shardCount) {
            ShardMap shards = new ShardMap(shardCount);
            int shard = shards.shardOf(starts.getFirst().partition());
            return starts.stream()
                    .filter(start -> shards.shardOf(start.partition()) == shard)
                    .toList();
        }

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return starts.getFirst().partition();
        }

        /** As for any {@link RegisterRequest}, the handler of strong keys compares the epochs. */
        @Override
        public boolean acceptsAnyEpoch() {
            return isStrong;
        }

        @Override
        public ResponseTiming responseTiming() {
            return ResponseTiming.PROMPT;
        }

        @Override
        public Class<Pages> replyType() {
            return Pages.class;
        }

        @Override
        public void encode(Output out) {
            out.u8(isStrong ? 1 : 0);
            MessageFields.putBucket(out, bucket);
            MessageFields.putBytes(out, prefix);
            out.u32(limit);
            out.varint(starts.size());
            RepeatedKeys positions = new RepeatedKeys();
            for (Start start : starts) {
                out.u16(start.partition().value());
                positions.put(out, start.after());
            }
        }

        static ListPartitions decode(long id, Epoch epoch, Input in) throws MalformedException {
            boolean isStrong = in.u8() != 0;
            String bucket = MessageFields.readBucket(in);
            byte[] prefix = MessageFields.readBytes(in);
            int limit = MessageFields.readNonNegativeInt(in);
            int count = partitionCount(in, MIN_START_BYTES);
            List<Start> starts = new ArrayList<>(count);
            RepeatedKeys positions = new RepeatedKeys();
            for (int i = 0; i < count; i++) {
                starts.add(new Start(MessageFields.readPartition(in), positions.read(in)));
            }
            return new ListPartitions(id, epoch, isStrong, bucket, prefix, limit, starts);
        }

        private static int partitionCount(Input in, int minBytesEach) throws MalformedException {
            return MessageFields.requireAtMost(
                    Partitioner.MAX_PARTITIONS, in.count(minBytesEach), "partitions");
        }

        /**
         * The reply.
         *
         * @param shardCount the sender's, which tells which partitions it has served
         * @param hasReachedLimit whether as many keys as were needed precede every page's end
         * @param pages one for each served partition, in the order of the request
         */
        public record Pages(
                long id,
                Epoch epoch,
                int shardCount,
                boolean hasReachedLimit,
                List<PartitionPage> pages)
                implements PeerReply {

            private static final int MIN_PAGE_BYTES = 2;

            @Override
            public void encode(Output out) {
                out.u8(shardCount - 1);
                out.u8(hasReachedLimit ? 1 : 0);
                out.varint(pages.size());
                RepeatedKeys positions = new RepeatedKeys();
                pages.forEach(page -> page.encode(out, positions));
            }

            static Pages decode(long id, Epoch epoch, Input in) throws MalformedException {
                int shardCount = in.u8() + 1;
                boolean hasReachedLimit = in.u8() != 0;
                int count = partitionCount(in, MIN_PAGE_BYTES);
                List<PartitionPage> pages = new ArrayList<>(count);
                RepeatedKeys positions = new RepeatedKeys();
                for (int i = 0; i < count; i++) {
                    pages.add(PartitionPage.decode(in, positions));
                }
                return new Pages(id, epoch, shardCount, hasReachedLimit, pages);
            }
        }
    }
}
