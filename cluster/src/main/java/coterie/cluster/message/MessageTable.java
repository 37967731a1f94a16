package coterie.cluster.message;

import coterie.cluster.message.FeedPeerRequest.AwaitChanges;
import coterie.cluster.message.NodeMessage.ClockMessage.ClockReading;
import coterie.cluster.message.NodeMessage.ClockMessage.ReadClock;
import coterie.cluster.message.NodeMessage.HealthMessage.HealthReport;
import coterie.cluster.message.NodeMessage.HealthMessage.SlowRequestReport;
import coterie.cluster.message.NodeMessage.HealthMessage.StopAcknowledged;
import coterie.cluster.message.PeerReply.Ack;
import coterie.cluster.message.PeerReply.Stored;
import coterie.cluster.message.PeerRequest.ListPartitions;
import coterie.cluster.message.RegisterReply.AcceptorResponse;
import coterie.cluster.message.RegisterRequest.AcceptorCall;
import coterie.cluster.message.RegisterRequest.ListRegisters;
import coterie.cluster.message.RepairReply.Collected;
import coterie.cluster.message.RepairReply.Rehashed;
import coterie.cluster.message.RepairRequest.CollectTombstones;
import coterie.cluster.message.RepairRequest.LeafVersions;
import coterie.cluster.message.RepairRequest.RehashLeaves;
import coterie.cluster.message.RepairRequest.TreeNode;
import coterie.cluster.message.RepairRequest.VerifiedWithAll;
import coterie.cluster.message.RollbackMessage.PositionReport;
import coterie.cluster.message.RollbackMessage.WitnessReply;
import coterie.cluster.message.RollbackMessage.WitnessRequest;
import coterie.cluster.message.WriteRequest.ReplicateDelta;
import coterie.cluster.message.WriteRequest.ReplicateGroup;
import coterie.cluster.message.WriteRequest.ReplicatePatch;
import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import java.util.IdentityHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The kind, class and decoder of every message. Kind 0 is the transport's heartbeat. */
final class MessageTable {

    static final MessageTable ALL =
            new MessageTable(
                    row(0x01, PeerRequest.Read.class, PeerRequest.Read::decode),
                    row(0x02, WriteRequest.Replicate.class, WriteRequest.Replicate::decode),
                    row(0x03, WriteRequest.ForwardWrite.class, WriteRequest.ForwardWrite::decode),
                    // 0x04 and 0x84 were used before cluster version 0.9.
                    row(0x05, Gossip.Ping.class, Gossip.Ping::decode),
                    row(0x06, WriteRequest.DeliverHint.class, WriteRequest.DeliverHint::decode),
                    row(0x07, Gossip.PingRequest.class, Gossip.PingRequest::decode),
                    row(0x08, Gossip.PushPull.class, Gossip.PushPull::decode),
                    row(0x09, PeerRequest.Probe.class, PeerRequest.Probe::decode),
                    row(0x0A, PeerRequest.ReportRequest.class, PeerRequest.ReportRequest::decode),
                    row(0x0B, ReplicateDelta.class, ReplicateDelta::decode),
                    row(0x0C, PeerRequest.ReadRange.class, PeerRequest.ReadRange::decode),
                    row(0x0D, ListPartitions.class, ListPartitions::decode),
                    row(0x0E, ReplicateGroup.class, ReplicateGroup::decode),
                    row(0x0F, ReplicatePatch.class, ReplicatePatch::decode),
                    row(0x10, TreeNode.class, TreeNode::decode, 0x19, TreeNode::isSplit),
                    row(
                            0x11,
                            LeafVersions.class,
                            LeafVersions::decode,
                            0x1A,
                            LeafVersions::isSplit),
                    row(
                            0x12,
                            RehashLeaves.class,
                            RehashLeaves::decode,
                            0x1B,
                            RehashLeaves::isSplit),
                    row(
                            0x13,
                            CollectTombstones.class,
                            CollectTombstones::decode,
                            0x17,
                            CollectTombstones::hasContexts),
                    row(0x14, VerifiedWithAll.class, VerifiedWithAll::decode),
                    row(0x15, RepairRequest.FetchRecords.class, RepairRequest.FetchRecords::decode),
                    row(0x16, RepairRequest.FindMissing.class, RepairRequest.FindMissing::decode),
                    row(0x18, RepairRequest.FoldTotals.class, RepairRequest.FoldTotals::decode),
                    row(0x1C, RepairRequest.Segments.class, RepairRequest.Segments::decode),
                    row(0x1D, PeerRequest.IsCopied.class, PeerRequest.IsCopied::decode),
                    row(0x1E, PeerRequest.AcceptLoss.class, PeerRequest.AcceptLoss::decode),
                    // 0x1F is retired, and must not be reused.
                    row(0x20, AcceptorCall.class, AcceptorCall::decode),
                    row(0x21, RegisterRequest.Propose.class, RegisterRequest.Propose::decode),
                    row(0x22, RegisterRequest.Fetch.class, RegisterRequest.Fetch::decode),
                    row(0x23, ListRegisters.class, ListRegisters::decode),
                    row(0x24, RegisterRequest.Compare.class, RegisterRequest.Compare::decode),
                    row(0x25, RegisterRequest.TreeNode.class, RegisterRequest.TreeNode::decode),
                    row(0x26, RegisterRequest.Segments.class, RegisterRequest.Segments::decode),
                    row(0x30, FeedPeerRequest.Changes.class, FeedPeerRequest.Changes::decode),
                    row(0x31, AwaitChanges.class, AwaitChanges::decode),
                    row(0x32, FeedPeerRequest.Stamps.class, FeedPeerRequest.Stamps::decode),
                    row(0x33, FeedPeerRequest.Watch.class, FeedPeerRequest.Watch::decode),
                    // Replies and one-way messages. A node ignores those that it does not know.
                    row(0x81, PeerReply.ReadReply.class, PeerReply.ReadReply::decode),
                    row(0x82, Stored.class, Stored::decode),
                    row(0x83, PeerReply.ForwardReply.class, PeerReply.ForwardReply::decode),
                    row(0x85, Gossip.Pong.class, Gossip.Pong::decode),
                    row(0x86, PeerReply.Refused.class, PeerReply.Refused::decode),
                    row(0x87, PeerReply.HintDelivered.class, PeerReply.HintDelivered::decode),
                    row(0x88, Gossip.PingResult.class, Gossip.PingResult::decode),
                    row(0x89, Gossip.PushPullReply.class, Gossip.PushPullReply::decode),
                    row(0x8A, Ack.class, (id, epoch, _) -> new Ack(id, epoch)),
                    row(0x8B, PeerReply.ReportReply.class, PeerReply.ReportReply::decode),
                    row(0x8C, PeerReply.RangePage.class, PeerReply.RangePage::decode),
                    row(0x8D, ListPartitions.Pages.class, ListPartitions.Pages::decode),
                    row(0x90, RepairReply.TreeDigests.class, RepairReply.TreeDigests::decode),
                    row(0x91, RepairReply.Versions.class, RepairReply.Versions::decode),
                    row(0x92, Rehashed.class, (id, epoch, _) -> new Rehashed(id, epoch)),
                    row(0x93, Collected.class, Collected::decode, 0x97, Collected::hasContexts),
                    row(0x94, RepairReply.Verified.class, RepairReply.Verified::decode),
                    row(0x95, RepairReply.Records.class, RepairReply.Records::decode),
                    row(0x96, RepairReply.Missing.class, RepairReply.Missing::decode),
                    row(0x98, RepairReply.Totals.class, RepairReply.Totals::decode),
                    row(0x99, RepairReply.SegmentDigests.class, RepairReply.SegmentDigests::decode),
                    row(0x9D, PeerReply.Copied.class, PeerReply.Copied::decode),
                    row(0x9E, PeerReply.LossAccepted.class, PeerReply.LossAccepted::decode),
                    row(
                            0xA0,
                            ConsensusMessage.class,
                            (_, epoch, in) -> ConsensusMessage.decode(epoch, in)),
                    row(0xA1, RingReport.class, (_, epoch, in) -> RingReport.decode(epoch, in)),
                    row(0xA2, LeaseGrant.class, (_, epoch, in) -> LeaseGrant.decode(epoch, in)),
                    row(
                            0xA3,
                            WitnessRequest.class,
                            (_, epoch, in) -> WitnessRequest.decode(epoch, in)),
                    row(0xA4, WitnessReply.class, (_, epoch, in) -> WitnessReply.decode(epoch, in)),
                    row(
                            0xA5,
                            PositionReport.class,
                            (_, epoch, in) -> PositionReport.decode(epoch, in)),
                    row(0xA6, ReadClock.class, (_, epoch, in) -> ReadClock.decode(epoch, in)),
                    row(0xA7, ClockReading.class, (_, epoch, in) -> ClockReading.decode(epoch, in)),
                    row(0xA8, HealthReport.class, (_, epoch, in) -> HealthReport.decode(epoch, in)),
                    row(0xA9, StopAcknowledged.class, (_, epoch, _) -> new StopAcknowledged(epoch)),
                    row(
                            0xAA,
                            SlowRequestReport.class,
                            (_, epoch, in) -> SlowRequestReport.decode(epoch, in)),
                    row(0xB0, AcceptorResponse.class, AcceptorResponse::decode),
                    row(0xB1, RegisterReply.ProposeReply.class, RegisterReply.ProposeReply::decode),
                    row(0xB2, RegisterReply.Registers.class, RegisterReply.Registers::decode),
                    row(0xB3, RegisterReply.Listed.class, RegisterReply.Listed::decode),
                    row(0xB4, RegisterReply.StaleKeys.class, RegisterReply.StaleKeys::decode),
                    row(0xB5, RegisterReply.Digests.class, RegisterReply.Digests::decode),
                    row(0xC0, PeerReply.TraceSteps.class, PeerReply.TraceSteps::decode),
                    row(0xD0, PeerReply.ChangePage.class, PeerReply.ChangePage::decode),
                    row(0xD1, PeerReply.StampsReply.class, PeerReply.StampsReply::decode));

    private final @Nullable Decoder<?>[] decodersByKind = new Decoder<?>[1 << Byte.SIZE];
    private final IdentityHashMap<Class<?>, Row<?>> rowsByType =
            new IdentityHashMap<>(decodersByKind.length);

    interface Decoder<M extends Message> {
        @Nullable M decode(long id, Epoch epoch, Input in) throws MalformedException;
    }

    interface TwoLayoutDecoder<M extends Message> {
        M decode(long id, Epoch epoch, Input in, boolean isExtended) throws MalformedException;
    }

    record Row<M extends Message>(
            int kind, Class<M> type, Decoder<M> decoder, @Nullable Extension<M> extension) {

        int kindOf(Message message) {
            return extension != null && extension.isNeeded().test(type.cast(message))
                    ? extension.kind()
                    : kind;
        }
    }

    /** A second layout of a message, which has its own kind. */
    record Extension<M extends Message>(int kind, Predicate<M> isNeeded, Decoder<M> decoder) {}

    MessageTable(Row<?>... rows) {
        for (Row<?> row : rows) {
            if (rowsByType.put(row.type(), row) != null) {
                throw new IllegalArgumentException("duplicate message " + row.type());
            }
            addDecoder(row.kind(), row.decoder());
            if (row.extension() != null) {
                addDecoder(row.extension().kind(), row.extension().decoder());
            }
        }
    }

    private void addDecoder(int kind, Decoder<?> decoder) {
        if (decodersByKind[kind] != null) {
            throw new IllegalArgumentException(
                    "duplicate message kind 0x" + Integer.toHexString(kind));
        }
        decodersByKind[kind] = decoder;
    }

    static <M extends Message> Row<M> row(int kind, Class<M> type, Decoder<M> decoder) {
        return new Row<>(kind, type, decoder, null);
    }

    static <M extends Message> Row<M> row(
            int kind,
            Class<M> type,
            TwoLayoutDecoder<M> decoder,
            int extendedKind,
            Predicate<M> isExtended) {
        Decoder<M> basic = (id, epoch, in) -> decoder.decode(id, epoch, in, false);
        Decoder<M> extended = (id, epoch, in) -> decoder.decode(id, epoch, in, true);
        return new Row<>(kind, type, basic, new Extension<>(extendedKind, isExtended, extended));
    }

    Row<?> rowOf(Class<?> type) {
        Row<?> row = rowsByType.get(type);
        if (row == null) {
            throw new IllegalArgumentException("no message kind for " + type);
        }
        return row;
    }

    int kindOf(Message message) {
        return rowOf(message.getClass()).kindOf(message);
    }

    /** Returns null for a message that only a newer version can decode. */
    @Nullable Message decode(int kind, long id, Epoch epoch, Input in) throws MalformedException {
        Decoder<?> decoder = decodersByKind[kind];
        return decoder == null ? null : decoder.decode(id, epoch, in);
    }
}
