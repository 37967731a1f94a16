package coterie.cluster.message;

import coterie.cluster.message.NodeMessage.ClockMessage.ClockReading;
import coterie.cluster.message.NodeMessage.ClockMessage.ReadClock;
import coterie.cluster.message.NodeMessage.HealthMessage.HealthReport;
import coterie.cluster.message.NodeMessage.HealthMessage.SlowRequestReport;
import coterie.cluster.message.NodeMessage.HealthMessage.StopAcknowledged;
import coterie.cluster.message.PeerReply.Ack;
import coterie.cluster.message.PeerReply.Stored;
import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The kind, class and decoder of each message of one protocol.
 *
 * <p>A kind must be unique among all protocols, which {@link MessageCodec} checks. Kind 0 is the
 * transport's heartbeat. The kinds 0x04, 0x1F and 0x84 are retired, and must not be reused.
 */
public record MessageTable(List<Row<?>> rows) {

    /** The messages of membership, and the replies that all protocols share. */
    static final MessageTable CLUSTER =
            of(
                    row(0x05, Gossip.Ping.class, Gossip.Ping::decode),
                    row(0x07, Gossip.PingRequest.class, Gossip.PingRequest::decode),
                    row(0x08, Gossip.PushPull.class, Gossip.PushPull::decode),
                    row(0x09, PeerRequest.Probe.class, PeerRequest.Probe::decode),
                    row(0x82, Stored.class, Stored::decode),
                    row(0x85, Gossip.Pong.class, Gossip.Pong::decode),
                    row(0x86, PeerReply.Refused.class, PeerReply.Refused::decode),
                    row(0x88, Gossip.PingResult.class, Gossip.PingResult::decode),
                    row(0x89, Gossip.PushPullReply.class, Gossip.PushPullReply::decode),
                    row(0x8A, Ack.class, (id, epoch, _) -> new Ack(id, epoch)),
                    row(
                            0xA0,
                            ConsensusMessage.class,
                            (_, epoch, in) -> ConsensusMessage.decode(epoch, in)),
                    row(0xA1, RingReport.class, (_, epoch, in) -> RingReport.decode(epoch, in)),
                    row(0xA2, LeaseGrant.class, (_, epoch, in) -> LeaseGrant.decode(epoch, in)),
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
                    row(0xC0, PeerReply.TraceSteps.class, PeerReply.TraceSteps::decode));

    public interface Decoder<M extends Message> {
        @Nullable M decode(long id, Epoch epoch, Input in) throws MalformedException;
    }

    public interface TwoLayoutDecoder<M extends Message> {
        M decode(long id, Epoch epoch, Input in, boolean isExtended) throws MalformedException;
    }

    public record Row<M extends Message>(
            int kind, Class<M> type, Decoder<M> decoder, @Nullable Extension<M> extension) {

        int kindOf(Message message) {
            return extension != null && extension.isNeeded().test(type.cast(message))
                    ? extension.kind()
                    : kind;
        }
    }

    /** A second layout of a message, which has its own kind. */
    public record Extension<M extends Message>(
            int kind, Predicate<M> isNeeded, Decoder<M> decoder) {}

    public static MessageTable of(Row<?>... rows) {
        return new MessageTable(List.of(rows));
    }

    public static <M extends Message> Row<M> row(int kind, Class<M> type, Decoder<M> decoder) {
        return new Row<>(kind, type, decoder, null);
    }

    public static <M extends Message> Row<M> row(
            int kind,
            Class<M> type,
            TwoLayoutDecoder<M> decoder,
            int extendedKind,
            Predicate<M> isExtended) {
        Decoder<M> basic = (id, epoch, in) -> decoder.decode(id, epoch, in, false);
        Decoder<M> extended = (id, epoch, in) -> decoder.decode(id, epoch, in, true);
        return new Row<>(kind, type, basic, new Extension<>(extendedKind, isExtended, extended));
    }
}
