package coterie.features.scan;

import static coterie.cluster.message.MessageTable.row;

import coterie.cluster.message.MessageFields;
import coterie.cluster.message.MessageTable;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.register.RegisterCodec;
import coterie.features.scan.PartitionPage.Entry;
import coterie.ring.Epoch;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.List;

/**
 * Expands a run of deleted keys that {@link ListPartitions} has returned. It requests the next keys
 * of a bucket in one partition, each deleted one with its ballot. The reply is {@link Listed}, or a
 * rejection if the receiver is incomplete.
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record ListRegisters(
        long id, Epoch epoch, String bucket, byte[] prefix, int limit, ListPartitions.Start start)
        implements PeerRequest<ListRegisters.Listed> {

    /** The maximum number of keys in a page. */
    public static final int MAX_KEYS = 512;

    private static final int WITH_AFTER = 1;

    public static MessageTable messages() {
        return MessageTable.of(
                row(0x23, ListRegisters.class, ListRegisters::decode),
                row(0xB3, Listed.class, Listed::decode));
    }

    @Override
    public PartitionId partition(Partitioner partitioner) {
        return start.partition();
    }

    /** The handler of strong keys compares the epochs itself. */
    @Override
    public boolean acceptsAnyEpoch() {
        return true;
    }

    @Override
    public ResponseTiming responseTiming() {
        return ResponseTiming.PROMPT;
    }

    @Override
    public Class<Listed> replyType() {
        return Listed.class;
    }

    @Override
    public void encode(Output out) {
        byte[] after = start.after();
        out.u16(start.partition().value());
        MessageFields.putBucket(out, bucket);
        out.u8(after != null ? WITH_AFTER : 0);
        out.u32(limit);
        MessageFields.putBytes(out, prefix);
        if (after != null) {
            MessageFields.putBytes(out, after);
        }
    }

    static ListRegisters decode(long id, Epoch epoch, Input in) throws MalformedException {
        PartitionId partition = MessageFields.readPartition(in);
        String bucket = MessageFields.readBucket(in);
        boolean hasAfter = (in.u8() & WITH_AFTER) != 0;
        int limit = MessageFields.readNonNegativeInt(in);
        byte[] prefix = MessageFields.readBytes(in);
        byte[] after = hasAfter ? MessageFields.readBytes(in) : null;
        return new ListRegisters(
                id, epoch, bucket, prefix, limit, new ListPartitions.Start(partition, after));
    }

    /**
     * A page of a replica's strong keys, in byte order.
     *
     * @param hasMore whether more keys follow the last entry
     */
    public record Listed(long id, Epoch epoch, List<Entry> entries, boolean hasMore)
            implements PeerReply {

        private static final int HAS_MORE = 1;
        private static final int PRESENT = 1;

        /** The minimum encoded size of a key, flags and a ballot. */
        private static final int MIN_ENTRY_BYTES = 2 + 1 + 2 + Long.BYTES;

        /**
         * @throws IllegalArgumentException if the page is empty but not the last
         */
        public Listed {
            entries = List.copyOf(entries);
            if (hasMore && entries.isEmpty()) {
                throw new IllegalArgumentException("an empty page must be the last");
            }
        }

        public PartitionPage toPage() {
            byte[] resumeAfter = hasMore ? entries.getLast().key() : null;
            return new PartitionPage(entries, resumeAfter, true, null);
        }

        @Override
        public void encode(Output out) {
            out.u8(hasMore ? HAS_MORE : 0);
            out.varint(entries.size());
            for (Entry entry : entries) {
                MessageFields.putBytes(out, entry.key());
                out.u8(entry.isPresent() ? PRESENT : 0);
                RegisterCodec.encode(out, entry.ballot());
            }
        }

        static Listed decode(long id, Epoch epoch, Input in) throws MalformedException {
            boolean hasMore = (in.u8() & HAS_MORE) != 0;
            int count =
                    MessageFields.requireAtMost(MAX_KEYS, in.count(MIN_ENTRY_BYTES), "registers");
            List<Entry> entries = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                byte[] key = MessageFields.readBytes(in);
                boolean isPresent = (in.u8() & PRESENT) != 0;
                entries.add(new Entry(key, RegisterCodec.decodeBallot(in), isPresent));
            }
            return new Listed(id, epoch, entries, hasMore);
        }
    }
}
