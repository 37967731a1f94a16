package coterie.replication.transport.message;

import coterie.replication.transport.message.NodeMessage.ClockMessage;
import coterie.replication.transport.message.NodeMessage.HealthMessage;
import coterie.replication.transport.message.RepairRequest.LeafVersions;
import coterie.replication.transport.message.RepairRequest.RehashLeaves;
import coterie.replication.transport.message.RepairRequest.TreeNode;
import coterie.replication.transport.message.RollbackMessage.PositionReport;
import coterie.replication.transport.message.RollbackMessage.WitnessReply;
import coterie.replication.transport.message.RollbackMessage.WitnessRequest;
import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.map.CounterSubtotalVersion;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes a message as its kind, id, epoch and body. {@code replication/WIRE-FORMAT.md}
 * has the layout.
 *
 * <p>A newer version may add kinds, and may append fields to any message, which this version
 * ignores. Kinds below {@link #FIRST_REPLY_KIND} are requests and the others are replies, so an
 * older node can respond even to a request that it does not know.
 */
public final class MessageCodec {

    /** The kinds from here to 255 are replies. */
    static final int FIRST_REPLY_KIND = 0x80;

    private MessageCodec() {}

    /** The result of decoding a frame. */
    public sealed interface Decoded {}

    /** A message that this version knows. */
    public record KnownMessage(Message message) implements Decoded {}

    /**
     * A request of a kind that only newer versions know. The receiver must reject it, so that its
     * sender need not wait.
     */
    public record UnknownRequest(long id, Epoch epoch) implements Decoded {}

    /**
     * A reply of a kind, or with an outcome, that only newer versions know. Its request will time
     * out.
     */
    public record UnknownReply(long id, Epoch epoch) implements Decoded {}

    /** Appends the message's bytes. */
    public static void encode(Message message, Output out) {
        out.u8(message.kind());
        out.u64(message.id());
        out.u64(message.epoch().value());
        message.encode(out);
    }

    /**
     * Decodes a message, and ignores any bytes after its known fields.
     *
     * @param bytes contains the message; the array is not retained
     * @throws MalformedException if the bytes are not a valid message
     */
    public static Decoded decode(byte[] bytes, int offset, int length) throws MalformedException {
        Input in = new Input(bytes, offset, length);
        try {
            int kind = in.u8();
            long id = in.u64();
            Epoch epoch = new Epoch(in.u64());
            Message message = decodeBody(kind, id, epoch, in);
            if (message != null) {
                return new KnownMessage(message);
            }
            return kind < FIRST_REPLY_KIND
                    ? new UnknownRequest(id, epoch)
                    : new UnknownReply(id, epoch);
        } catch (IllegalArgumentException e) {
            // Constructors validate their arguments.
            // Here a violation means a malformed frame, not a bug.
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    /** Returns null for a message that only a newer version can decode. */
    private static @Nullable Message decodeBody(int kind, long id, Epoch epoch, Input in)
            throws MalformedException {
        return switch (kind) {
            case PeerRequest.Read.KIND -> PeerRequest.Read.decode(id, epoch, in);
            case WriteRequest.Replicate.KIND -> WriteRequest.Replicate.decode(id, epoch, in);
            case WriteRequest.ReplicatePatch.KIND ->
                    WriteRequest.ReplicatePatch.decode(id, epoch, in);
            case WriteRequest.ReplicateDelta.KIND ->
                    WriteRequest.ReplicateDelta.decode(id, epoch, in);
            case WriteRequest.ForwardWrite.KIND -> WriteRequest.ForwardWrite.decode(id, epoch, in);
            case PeerRequest.ListKeys.KIND -> PeerRequest.ListKeys.decode(id, epoch, in);
            case PeerRequest.ReadRange.KIND ->
                    new PeerRequest.ReadRange(id, epoch, RangeFetch.decode(in));
            case PeerReply.RangePage.KIND -> PeerReply.RangePage.decode(id, epoch, in);
            case WriteRequest.DeliverHint.KIND -> WriteRequest.DeliverHint.decode(id, epoch, in);
            case PeerRequest.Probe.KIND -> PeerRequest.Probe.decode(id, epoch, in);
            case PeerRequest.ReportRequest.KIND -> PeerRequest.ReportRequest.decode(id, epoch, in);
            case PeerReply.ReportReply.KIND -> new PeerReply.ReportReply(id, epoch, in.text());
            case PeerReply.ReadReply.KIND -> PeerReply.ReadReply.decode(id, epoch, in);
            case PeerReply.Stored.KIND -> new PeerReply.Stored(id, epoch);
            case PeerReply.ForwardReply.KIND -> PeerReply.ForwardReply.decode(id, epoch, in);
            case PeerReply.TraceSteps.KIND -> PeerReply.TraceSteps.decode(id, epoch, in);
            case PeerReply.Keys.KIND -> PeerReply.Keys.decode(id, epoch, in);
            case PeerReply.Refused.KIND -> PeerReply.Refused.decode(id, epoch, in);
            case PeerReply.HintDelivered.KIND -> PeerReply.HintDelivered.decode(id, epoch, in);
            case PeerReply.Ack.KIND -> new PeerReply.Ack(id, epoch);
            default -> decodeRepairBody(kind, id, epoch, in);
        };
    }

    private static @Nullable Message decodeRepairBody(int kind, long id, Epoch epoch, Input in)
            throws MalformedException {
        return switch (kind) {
            case RepairRequest.Segments.KIND -> RepairRequest.Segments.decode(id, epoch, in);
            case RepairReply.SegmentDigests.KIND ->
                    RepairReply.SegmentDigests.decode(id, epoch, in);
            case RepairRequest.FoldTotals.KIND -> RepairRequest.FoldTotals.decode(id, epoch, in);
            case RepairReply.Totals.KIND ->
                    new RepairReply.Totals(id, epoch, CounterSubtotalVersion.decode(in));
            case TreeNode.KIND, TreeNode.KIND_WITH_SPLITS ->
                    TreeNode.decode(id, epoch, in, kind != TreeNode.KIND);
            case LeafVersions.KIND, LeafVersions.KIND_WITH_SPLITS ->
                    LeafVersions.decode(id, epoch, in, kind != LeafVersions.KIND);
            case RehashLeaves.KIND, RehashLeaves.KIND_WITH_SPLITS ->
                    RehashLeaves.decode(id, epoch, in, kind != RehashLeaves.KIND);
            case RepairRequest.CollectTombstones.KIND ->
                    RepairRequest.CollectTombstones.decode(id, epoch, in, false);
            case RepairRequest.CollectTombstones.KIND_WITH_CONTEXTS ->
                    RepairRequest.CollectTombstones.decode(id, epoch, in, true);
            case PeerRequest.AcceptLoss.KIND ->
                    new PeerRequest.AcceptLoss(id, epoch, MessageFields.readPartition(in));
            case PeerReply.LossAccepted.KIND ->
                    new PeerReply.LossAccepted(id, epoch, in.u8() + 1, (in.u8() & 1) != 0);
            case RepairRequest.IsWhole.KIND ->
                    new RepairRequest.IsWhole(id, epoch, MessageFields.readPartition(in));
            case RepairRequest.VerifiedWithAll.KIND ->
                    RepairRequest.VerifiedWithAll.decode(id, epoch, in);
            case RepairRequest.FetchRecords.KIND ->
                    RepairRequest.FetchRecords.decode(id, epoch, in);
            case RepairRequest.FindMissing.KIND -> RepairRequest.FindMissing.decode(id, epoch, in);
            case RepairReply.TreeDigests.KIND -> RepairReply.TreeDigests.decode(id, epoch, in);
            case RepairReply.Versions.KIND -> RepairReply.Versions.decode(id, epoch, in);
            case RepairReply.Rehashed.KIND -> new RepairReply.Rehashed(id, epoch);
            case RepairReply.Collected.KIND -> RepairReply.Collected.decode(id, epoch, in, false);
            case RepairReply.Collected.KIND_WITH_CONTEXTS ->
                    RepairReply.Collected.decode(id, epoch, in, true);
            case RepairReply.Verified.KIND -> RepairReply.Verified.decode(id, epoch, in);
            case RepairReply.Records.KIND -> RepairReply.Records.decode(id, epoch, in);
            case RepairReply.Missing.KIND -> RepairReply.Missing.decode(id, epoch, in);
            default -> decodeRegisterBody(kind, id, epoch, in);
        };
    }

    private static @Nullable Message decodeRegisterBody(int kind, long id, Epoch epoch, Input in)
            throws MalformedException {
        return switch (kind) {
            case RegisterRequest.AcceptorCall.KIND ->
                    RegisterRequest.AcceptorCall.decode(id, epoch, in);
            case RegisterRequest.Propose.KIND -> RegisterRequest.Propose.decode(id, epoch, in);
            case RegisterRequest.Fetch.KIND -> RegisterRequest.Fetch.decode(id, epoch, in);
            case RegisterRequest.ListRegisters.KIND ->
                    PeerRequest.ListKeys.decode(id, epoch, in, RegisterRequest.ListRegisters::new);
            case RegisterRequest.Compare.KIND -> RegisterRequest.Compare.decode(id, epoch, in);
            case RegisterReply.StaleKeys.KIND -> RegisterReply.StaleKeys.decode(id, epoch, in);
            case RegisterReply.Listed.KIND -> RegisterReply.Listed.decode(id, epoch, in);
            case RegisterReply.Registers.KIND -> RegisterReply.Registers.decode(id, epoch, in);
            case RegisterReply.AcceptorResponse.KIND ->
                    RegisterReply.AcceptorResponse.decode(id, epoch, in);
            case RegisterReply.ProposeReply.KIND ->
                    RegisterReply.ProposeReply.decode(id, epoch, in);
            default -> decodeMembershipBody(kind, id, epoch, in);
        };
    }

    private static @Nullable Message decodeMembershipBody(int kind, long id, Epoch epoch, Input in)
            throws MalformedException {
        return switch (kind) {
            case Gossip.Ping.KIND -> Gossip.Ping.decode(id, epoch, in);
            case Gossip.PingRequest.KIND -> Gossip.PingRequest.decode(id, epoch, in);
            case Gossip.PushPull.KIND -> Gossip.PushPull.decode(id, epoch, in);
            case Gossip.Pong.KIND -> Gossip.Pong.decode(id, epoch, in);
            case Gossip.PingResult.KIND -> Gossip.PingResult.decode(id, epoch, in);
            case Gossip.PushPullReply.KIND -> Gossip.PushPullReply.decode(id, epoch, in);
            case ConsensusMessage.KIND -> ConsensusMessage.decode(epoch, in);
            case HealthMessage.HealthReport.KIND -> HealthMessage.HealthReport.decode(epoch, in);
            case HealthMessage.StopAcknowledged.KIND -> new HealthMessage.StopAcknowledged(epoch);
            case RingReport.KIND -> RingReport.decode(epoch, in);
            case LeaseGrant.KIND -> LeaseGrant.decode(epoch, in);
            case WitnessRequest.KIND -> WitnessRequest.decode(epoch, in);
            case PositionReport.KIND -> PositionReport.decode(epoch, in);
            case ClockMessage.ReadClock.KIND -> ClockMessage.ReadClock.decode(epoch, in);
            case ClockMessage.ClockReading.KIND -> ClockMessage.ClockReading.decode(epoch, in);
            case WitnessReply.KIND -> WitnessReply.decode(epoch, in);
            default -> decodeFeedBody(kind, id, epoch, in);
        };
    }

    private static @Nullable Message decodeFeedBody(int kind, long id, Epoch epoch, Input in)
            throws MalformedException {
        return switch (kind) {
            case FeedPeerRequest.Changes.KIND -> FeedPeerRequest.Changes.decode(id, epoch, in);
            case FeedPeerRequest.AwaitChanges.KIND ->
                    new FeedPeerRequest.AwaitChanges(
                            FeedPeerRequest.Changes.decode(id, epoch, in),
                            MessageFields.readNonNegativeInt(in));
            case FeedPeerRequest.Stamps.KIND -> FeedPeerRequest.Stamps.decode(id, epoch, in);
            case FeedPeerRequest.Watch.KIND -> FeedPeerRequest.Watch.decode(id, epoch, in);
            case PeerReply.ChangePage.KIND -> PeerReply.ChangePage.decode(id, epoch, in);
            case PeerReply.StampsReply.KIND -> PeerReply.StampsReply.decode(id, epoch, in);
            default -> null;
        };
    }
}
