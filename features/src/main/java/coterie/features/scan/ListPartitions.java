package coterie.features.scan;

import static coterie.cluster.message.MessageTable.row;

import coterie.cluster.message.MessageFields;
import coterie.cluster.message.MessageTable;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.ring.Epoch;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.ShardMap;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Requests the next keys of a bucket in several partitions. It goes to the shard of the first
 * partition, which serves those that it owns. Deleted strong keys come as runs.
 *
 * @param limit how many keys are needed of all these partitions together
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record ListPartitions(
        long id,
        Epoch epoch,
        boolean isStrong,
        String bucket,
        byte[] prefix,
        int limit,
        List<Start> starts,
        Detail detail)
        implements PeerRequest<ListPartitions.Pages> {

    private static final int MIN_START_BYTES = 3;

    private static final int STRONG = 1;
    private static final int DIGESTS = 2;
    private static final int RECORDS = 4;

    /** What to send of each ordinary key. Anything but keys needs the cluster version 0.11. */
    public enum Detail {
        KEYS,
        DIGESTS,
        RECORDS
    }

    public ListPartitions(
            long id,
            Epoch epoch,
            boolean isStrong,
            String bucket,
            byte[] prefix,
            int limit,
            List<Start> starts) {
        this(id, epoch, isStrong, bucket, prefix, limit, starts, Detail.KEYS);
    }

    public ListPartitions {
        if (starts.isEmpty()) {
            throw new IllegalArgumentException("a listing must name a partition");
        }
    }

    public static MessageTable messages() {
        return MessageTable.of(
                row(0x0D, ListPartitions.class, ListPartitions::decode),
                row(0x8D, Pages.class, Pages::decode));
    }

    /** A partition, and the key after which to list it. */
    public record Start(PartitionId partition, byte @Nullable [] after) {}

    /** The partitions that a receiver with this many shards serves. */
    public List<Start> servedBy(int shardCount) {
        ShardMap shards = new ShardMap(shardCount);
        int shard = shards.shardOf(starts.getFirst().partition());
        return starts.stream().filter(start -> shards.shardOf(start.partition()) == shard).toList();
    }

    @Override
    public PartitionId partition(Partitioner partitioner) {
        return starts.getFirst().partition();
    }

    /** The handler of strong keys compares the epochs itself. */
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
        out.u8(
                (isStrong ? STRONG : 0)
                        | (detail == Detail.DIGESTS ? DIGESTS : 0)
                        | (detail == Detail.RECORDS ? RECORDS : 0));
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
        int flags = in.u8();
        Detail detail =
                (flags & RECORDS) != 0
                        ? Detail.RECORDS
                        : (flags & DIGESTS) != 0 ? Detail.DIGESTS : Detail.KEYS;
        String bucket = MessageFields.readBucket(in);
        byte[] prefix = MessageFields.readBytes(in);
        int limit = MessageFields.readNonNegativeInt(in);
        int count = partitionCount(in, MIN_START_BYTES);
        List<Start> starts = new ArrayList<>(count);
        RepeatedKeys positions = new RepeatedKeys();
        for (int i = 0; i < count; i++) {
            starts.add(new Start(MessageFields.readPartition(in), positions.read(in)));
        }
        return new ListPartitions(
                id, epoch, (flags & STRONG) != 0, bucket, prefix, limit, starts, detail);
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
