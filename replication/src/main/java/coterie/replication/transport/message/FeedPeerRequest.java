package coterie.replication.transport.message;

import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.ChangeFilter;
import coterie.storage.ChangePosition;
import coterie.storage.ChangeScan;
import coterie.storage.Stamp;
import coterie.storage.StampScan;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.ChangeCodec;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/**
 * A peer request of a change feed or a watch. A request that names a shard is routed by the
 * partition with that number, which belongs to that shard.
 */
public sealed interface FeedPeerRequest<R extends PeerReply> extends PeerRequest<R> {

    @Override
    default boolean acceptsAnyEpoch() {
        return true;
    }

    /** Asks a shard for a page of its change index. */
    record Changes(long id, Epoch epoch, int shard, ChangeScan scan)
            implements FeedPeerRequest<PeerReply.ChangePage> {
        static final int KIND = 0x30;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public Class<PeerReply.ChangePage> replyType() {
            return PeerReply.ChangePage.class;
        }

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return PartitionId.of(shard);
        }

        @Override
        public Timing timing() {
            return Timing.PROMPT;
        }

        @Override
        public void encode(Output out) {
            out.u8(shard);
            ChangeCodec.put(out, scan.filter());
            out.u64(scan.feedId());
            out.u16(scan.maxRows());
            ChangePosition after = scan.after();
            out.u8(after == null ? 0 : 1);
            if (after != null) {
                ChangeCodec.put(out, after);
            }
        }

        static Changes decode(long id, Epoch epoch, Input in) throws MalformedException {
            int shard = in.u8();
            ChangeFilter filter = ChangeCodec.filter(in);
            long feedId = in.u64();
            int maxRows = MessageFields.atMost(ChangeScan.MAX_ROWS, in.u16(), "rows");
            ChangePosition after = in.u8() == 0 ? null : ChangeCodec.position(in);
            return new Changes(id, epoch, shard, new ChangeScan(filter, feedId, after, maxRows));
        }
    }

    /**
     * Gets a reply only if the index has rows beyond the position, or may get some in this time.
     */
    record AwaitChanges(Changes changes, int waitMillis)
            implements FeedPeerRequest<PeerReply.Present> {
        static final int KIND = 0x31;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public Class<PeerReply.Present> replyType() {
            return PeerReply.Present.class;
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
    }

    /** Asks a shard for the stamps of the rows that a consumer has passed there. */
    record Stamps(long id, Epoch epoch, int shard, StampScan scan)
            implements FeedPeerRequest<PeerReply.Stamped> {
        static final int KIND = 0x32;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public Class<PeerReply.Stamped> replyType() {
            return PeerReply.Stamped.class;
        }

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return PartitionId.of(shard);
        }

        @Override
        public Timing timing() {
            return Timing.PROMPT;
        }

        @Override
        public void encode(Output out) {
            out.u8(shard);
            out.u8(scan.ofCells() ? 1 : 0);
            ChangeCodec.put(out, scan.upTo());
            out.varint(scan.keys().size());
            scan.keys().forEach(key -> MessageFields.putKey(out, key));
        }

        static Stamps decode(long id, Epoch epoch, Input in) throws MalformedException {
            int shard = in.u8();
            StampScan scan =
                    new StampScan(in.u8() != 0, ChangeCodec.position(in), new ArrayList<>());
            for (int left = MessageFields.atMost(StampScan.MAX_KEYS, in.count(1), "keys");
                    left > 0;
                    left--) {
                scan.keys().add(MessageFields.key(in));
            }
            return new Stamps(id, epoch, shard, scan);
        }
    }

    /**
     * Asks a replica for a key's stamp. It gets no reply if the stamp stays the known one for this
     * time.
     */
    record Watch(
            long id, Epoch epoch, Key key, boolean isStrong, @Nullable Stamp known, int waitMillis)
            implements FeedPeerRequest<PeerReply.Stamped> {
        static final int KIND = 0x33;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public Class<PeerReply.Stamped> replyType() {
            return PeerReply.Stamped.class;
        }

        @Override
        public PartitionId partition(Partitioner partitioner) {
            return partitioner.of(key);
        }

        @Override
        public void encode(Output out) {
            MessageFields.putKey(out, key);
            out.u8(isStrong ? 1 : 0);
            out.u8(known == null ? 0 : 1);
            if (known != null) {
                ChangeCodec.put(out, known);
            }
            out.u32(waitMillis);
        }

        static Watch decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Watch(
                    id,
                    epoch,
                    MessageFields.key(in),
                    in.u8() != 0,
                    in.u8() == 0 ? null : ChangeCodec.stamp(in),
                    MessageFields.count(in));
        }
    }
}
