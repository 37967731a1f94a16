package coterie.features.feed;

import static coterie.cluster.message.MessageTable.row;

import coterie.cluster.message.MessageFields;
import coterie.cluster.message.MessageTable;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.ChangeCodec;
import coterie.storage.codec.VersionCodec;
import coterie.storage.row.Stamp;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.scan.ChangePosition;
import coterie.storage.scan.ChangeScan;
import coterie.storage.scan.StampScan;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A peer request of a change feed or a watch. A request for shard i is routed as if it were for
 * partition i, which always belongs to that shard.
 */
public sealed interface FeedPeerRequest<R extends PeerReply> extends PeerRequest<R> {

    static MessageTable messages() {
        return MessageTable.of(
                row(0x30, Changes.class, Changes::decode),
                row(0x31, AwaitChanges.class, AwaitChanges::decode),
                row(0x32, Stamps.class, Stamps::decode),
                row(0x33, Watch.class, Watch::decode),
                row(0xD0, ChangePage.class, ChangePage::decode),
                row(0xD1, StampsReply.class, StampsReply::decode));
    }

    @Override
    default boolean acceptsAnyEpoch() {
        return true;
    }

    /** Asks a shard for a page of its change index. */
    record Changes(long id, Epoch epoch, int shard, ChangeScan scan)
            implements FeedPeerRequest<FeedPeerRequest.ChangePage> {

        @Override
        public Class<FeedPeerRequest.ChangePage> replyType() {
            return FeedPeerRequest.ChangePage.class;
        }

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return PartitionId.of(shard);
        }

        @Override
        public ResponseTiming responseTiming() {
            return ResponseTiming.PROMPT;
        }

        @Override
        public void encode(Output out) {
            out.u8(shard);
            ChangeCodec.encode(out, scan.filter());
            out.u64(scan.feedId());
            out.u16(scan.maxRows());
            ChangePosition after = scan.after();
            out.u8(after == null ? 0 : 1);
            if (after != null) {
                ChangeCodec.encode(out, after);
            }
        }

        static Changes decode(long id, Epoch epoch, Input in) throws MalformedException {
            int shard = in.u8();
            ChangeFilter filter = ChangeCodec.decodeFilter(in);
            long feedId = in.u64();
            int maxRows = MessageFields.requireAtMost(ChangeScan.MAX_ROWS, in.u16(), "rows");
            ChangePosition after = in.u8() == 0 ? null : ChangeCodec.decodePosition(in);
            return new Changes(id, epoch, shard, new ChangeScan(filter, feedId, after, maxRows));
        }
    }

    /**
     * A long poll. It gets a reply only if the index has rows after the position, or may have
     * gained some within {@code waitMillis}.
     */
    record AwaitChanges(Changes changes, int waitMillis) implements FeedPeerRequest<PeerReply.Ack> {

        @Override
        public Class<PeerReply.Ack> replyType() {
            return PeerReply.Ack.class;
        }

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return PartitionId.of(changes.shard());
        }

        @Override
        public long id() {
            return changes.id();
        }

        @Override
        public Epoch epoch() {
            return changes.epoch();
        }

        @Override
        public void encode(Output out) {
            changes.encode(out);
            out.u32(waitMillis);
        }

        static AwaitChanges decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new AwaitChanges(
                    Changes.decode(id, epoch, in), MessageFields.readNonNegativeInt(in));
        }
    }

    /**
     * Requests the version stamps of keys, for changes that a feed consumer has already passed in
     * the shard's change index.
     */
    record Stamps(long id, Epoch epoch, int shard, StampScan scan)
            implements FeedPeerRequest<FeedPeerRequest.StampsReply> {

        @Override
        public Class<FeedPeerRequest.StampsReply> replyType() {
            return FeedPeerRequest.StampsReply.class;
        }

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return PartitionId.of(shard);
        }

        @Override
        public ResponseTiming responseTiming() {
            return ResponseTiming.PROMPT;
        }

        @Override
        public void encode(Output out) {
            out.u8(shard);
            out.u8(scan.forRegisters() ? 1 : 0);
            ChangeCodec.encode(out, scan.upTo());
            out.varint(scan.keys().size());
            scan.keys().forEach(key -> MessageFields.putKey(out, key));
        }

        static Stamps decode(long id, Epoch epoch, Input in) throws MalformedException {
            int shard = in.u8();
            StampScan scan =
                    new StampScan(in.u8() != 0, ChangeCodec.decodePosition(in), new ArrayList<>());
            for (int remaining =
                            MessageFields.requireAtMost(StampScan.MAX_KEYS, in.count(1), "keys");
                    remaining > 0;
                    remaining--) {
                scan.keys().add(MessageFields.readKey(in));
            }
            return new Stamps(id, epoch, shard, scan);
        }
    }

    /**
     * A long poll for a key's stamp on a replica. It gets no reply if the stamp equals {@code
     * knownStamp} for all of {@code waitMillis}.
     */
    record Watch(
            long id,
            Epoch epoch,
            Key key,
            boolean isStrong,
            @Nullable Stamp knownStamp,
            int waitMillis)
            implements FeedPeerRequest<FeedPeerRequest.StampsReply> {

        @Override
        public Class<FeedPeerRequest.StampsReply> replyType() {
            return FeedPeerRequest.StampsReply.class;
        }

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return partitioner.of(key);
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u8(isStrong ? 1 : 0);
            out.u8(knownStamp == null ? 0 : 1);
            if (knownStamp != null) {
                ChangeCodec.encode(out, knownStamp);
            }
            out.u32(waitMillis);
        }

        static Watch decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Watch(
                    id,
                    epoch,
                    MessageFields.readKey(in),
                    in.u8() != 0,
                    in.u8() == 0 ? null : ChangeCodec.decodeStamp(in),
                    MessageFields.readNonNegativeInt(in));
        }
    }

    /**
     * A page of a shard's change index.
     *
     * @param shardCount the number of shards of the node
     * @param isComplete whether the shard had every write that it ever acknowledged, and was in the
     *     request's epoch
     */
    record ChangePage(
            long id, Epoch epoch, int shardCount, boolean isComplete, ChangeScan.Result page)
            implements PeerReply {
        private static final int COMPLETE = 1;
        private static final int AT_END = 2;
        private static final int INDEXED = 4;

        @Override
        public void encode(Output out) {
            out.u8(shardCount - 1);
            out.u8(
                    (isComplete ? COMPLETE : 0)
                            | (page.isAtEnd() ? AT_END : 0)
                            | (page.isIndexComplete() ? INDEXED : 0));
            ChangeCodec.encode(out, page.from());
            out.varint(page.to());
            out.varint(page.entries().size());
            for (ChangeScan.Entry entry : page.entries()) {
                out.varint(entry.position());
                MessageFields.putKey(out, entry.key());
                ChangeCodec.encode(out, entry.stamp());
                VersionCodec.encode(out, entry.context());
            }
        }

        static ChangePage decode(long id, Epoch epoch, Input in) throws MalformedException {
            int shardCount = in.u8() + 1;
            int flags = in.u8();
            ChangePosition from = ChangeCodec.decodePosition(in);
            long to = ChangeCodec.decodeSequenceNumber(in);
            List<ChangeScan.Entry> entries = new ArrayList<>();
            for (int remaining =
                            MessageFields.requireAtMost(ChangeScan.MAX_ROWS, in.count(1), "rows");
                    remaining > 0;
                    remaining--) {
                entries.add(
                        new ChangeScan.Entry(
                                ChangeCodec.decodeSequenceNumber(in),
                                MessageFields.readKey(in),
                                ChangeCodec.decodeStamp(in),
                                VersionCodec.decodeContext(in)));
            }
            return new ChangePage(
                    id,
                    epoch,
                    shardCount,
                    (flags & COMPLETE) != 0,
                    new ChangeScan.Result(
                            from, entries, to, (flags & AT_END) != 0, (flags & INDEXED) != 0));
        }
    }

    /** The version stamp of each key in the request. */
    record StampsReply(long id, Epoch epoch, List<Stamp> stamps) implements PeerReply {

        @Override
        public void encode(Output out) {
            out.varint(stamps.size());
            stamps.forEach(stamp -> ChangeCodec.encode(out, stamp));
        }

        static StampsReply decode(long id, Epoch epoch, Input in) throws MalformedException {
            List<Stamp> stamps = new ArrayList<>();
            for (int remaining = in.count(3 * Long.BYTES); remaining > 0; remaining--) {
                stamps.add(ChangeCodec.decodeStamp(in));
            }
            return new StampsReply(id, epoch, stamps);
        }
    }
}
