package coterie.node.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.api.WriteOutcome;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.MessageTable;
import coterie.cluster.message.NodeMessage;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PositionReport;
import coterie.cluster.message.Rumour;
import coterie.features.feed.FeedPeerRequest;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.ListRegisters;
import coterie.features.scan.RangePage;
import coterie.features.scan.ReadRange;
import coterie.node.PeerProtocols;
import coterie.replication.repair.AcceptLoss;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MessageCodecTest {

    private static byte[] encode(Message message) {
        Output out = new Output();
        PeerProtocols.CODEC.encode(message, out);
        return out.toBytes();
    }

    private static MessageCodec.Decoded decode(byte[] bytes) throws MalformedException {
        return PeerProtocols.CODEC.decode(bytes, 0, bytes.length);
    }

    private static Message decodeKnown(byte[] bytes) throws MalformedException {
        return ((MessageCodec.KnownMessage) decode(bytes)).message();
    }

    @Test
    void everyMessageSurvivesARoundTrip() {
        Set<Class<?>> kinds = new HashSet<>();
        Property.forAll(
                30_000,
                MessageExamples.ALL,
                message -> {
                    byte[] bytes = encode(message);
                    Message decoded = decodeKnown(bytes);
                    assertThat(encode(decoded)).isEqualTo(bytes);
                    // Records with array components do not compare by content, so the byte
                    // comparison above covers them.
                    if (!(message instanceof ListPartitions
                                    || message instanceof ListPartitions.Pages)
                            && !(message instanceof ReadRange)
                            && !(message instanceof FeedPeerRequest.Changes)
                            && !(message instanceof FeedPeerRequest.AwaitChanges)
                            && !(message instanceof RangePage)
                            && !(message instanceof ListRegisters)
                            && !(message instanceof ListRegisters.Listed)) {
                        assertThat(decoded).isEqualTo(message);
                    }
                    kinds.add(message.getClass());
                });
        assertThat(kinds)
                .as("messages with examples")
                .containsAll(
                        PeerProtocols.CODEC.rows().stream()
                                .<Class<?>>map(MessageTable.Row::type)
                                .toList());
    }

    @Test
    void decodesMessageAtAnOffset() {
        Property.forAll(
                200,
                MessageExamples.ALL,
                message -> {
                    byte[] bytes = encode(message);
                    byte[] padded = new byte[bytes.length + 7];
                    Arrays.fill(padded, (byte) 0xEE);
                    System.arraycopy(bytes, 0, padded, 3, bytes.length);
                    var decoded =
                            (MessageCodec.KnownMessage)
                                    PeerProtocols.CODEC.decode(padded, 3, bytes.length);
                    assertThat(encode(decoded.message())).isEqualTo(bytes);
                });
    }

    @Test
    void ignoresTrailingBytesFromANewerVersion() {
        Property.forAll(
                1_000,
                MessageExamples.ALL,
                message -> {
                    byte[] bytes = encode(message);
                    byte[] longer = Arrays.copyOf(bytes, bytes.length + 9);
                    Arrays.fill(longer, bytes.length, longer.length, (byte) 0xA5);
                    assertThat(encode(decodeKnown(longer))).isEqualTo(bytes);
                });
    }

    /** The lengths of the optional fields at the end of a message. */
    private static List<Integer> optionalBytes(Message message) {
        return switch (message) {
            case RepairRequest.CollectTombstones request ->
                    List.of(timesBytes(request.storedAtMillis()));
            // The start of an optional field cannot be told from the trailing bytes of a newer
            // version.
            case NodeMessage.ClockMessage.ClockReading _ ->
                    IntStream.rangeClosed(1, 3 * Long.BYTES).boxed().toList();
            case PeerReply.Stored stored when stored.position() != null ->
                    IntStream.rangeClosed(1, PositionReport.BYTES).boxed().toList();
            case RepairReply.Collected reply -> List.of(timesBytes(reply.storedAtMillis()));
            default -> List.of();
        };
    }

    /** The options of a forwarded write are optional, but only as a whole. */
    private static boolean endsBeforeOptions(byte[] prefix) {
        try {
            return decodeKnown(prefix) instanceof WriteRequest.ForwardWrite write
                    && write.options().r() == null
                    && write.options().attempt() == null
                    && !write.options().keepsExpiry();
        } catch (MalformedException _) {
            return false;
        }
    }

    private static int timesBytes(List<Long> times) {
        return times.isEmpty() ? 0 : 1 + times.size() * Long.BYTES;
    }

    @Test
    void rejectsTruncatedMessage() {
        Property.forAll(
                300,
                MessageExamples.ALL,
                message -> {
                    byte[] bytes = encode(message);
                    for (int length = 0; length < bytes.length; length++) {
                        if (optionalBytes(message).contains(bytes.length - length)) {
                            continue; // this prefix is a complete message
                        }
                        byte[] truncated = Arrays.copyOf(bytes, length);
                        if (message instanceof WriteRequest.ForwardWrite
                                && endsBeforeOptions(truncated)) {
                            continue;
                        }
                        boolean lacksOnlyOptionalFields =
                                switch (message) {
                                    case WriteRequest.ForwardReply(_, _, WriteOutcome.Written _) ->
                                            length == bytes.length - 2
                                                    || length == bytes.length - 3;

                                    case AcceptLoss _ -> length == bytes.length - 2;
                                    default -> false;
                                };
                        if (lacksOnlyOptionalFields) {
                            assertThat(encode(decodeKnown(truncated))).startsWith(truncated);
                            continue;
                        }
                        assertThatThrownBy(() -> decode(truncated))
                                .isInstanceOf(MalformedException.class);
                    }
                });
    }

    /** No exception other than MalformedException may escape. */
    @Test
    void mutatedMessageIsDecodedOrRejected() {
        Gen<byte[]> altered =
                random -> {
                    byte[] bytes = encode(MessageExamples.ALL.generate(random.split()));
                    for (int i = random.nextInt(1, 6); i > 0; i--) {
                        int index = random.nextInt(bytes.length);
                        bytes[index] =
                                random.nextBoolean()
                                        ? (byte) random.nextInt()
                                        : (byte) (bytes[index] ^ (1 << random.nextInt(8)));
                    }
                    return bytes;
                };
        Property.forAll(
                20_000,
                altered,
                bytes -> {
                    try {
                        decode(bytes);
                    } catch (MalformedException expected) {
                        assertThat(expected.getMessage()).isNotEmpty();
                    }
                });
    }

    @Test
    void randomBytesAreDecodedOrRejected() {
        Property.forAll(
                20_000,
                Gen.bytes(0, 80),
                bytes -> {
                    if (bytes.length > 0) {
                        bytes[0] &= (byte) 0x87;
                    }
                    try {
                        decode(bytes);
                    } catch (MalformedException expected) {
                        assertThat(expected.getMessage()).isNotEmpty();
                    }
                });
    }

    @Test
    void distinguishesUnknownRequestFromUnknownReply() throws Exception {
        byte[] frame =
                HexFormat.of().parseHex("7f" + "0000000000000105" + "0000000000000002" + "cafe");
        assertThat(decode(frame)).isEqualTo(new MessageCodec.UnknownRequest(0x105, new Epoch(2)));
        frame[0] = (byte) 0x80;
        assertThat(decode(frame)).isEqualTo(new MessageCodec.UnknownReply(0x105, new Epoch(2)));
    }

    @Test
    void decodesUnknownOutcomeAsUnknownReply() throws Exception {
        byte[] bytes =
                HexFormat.of().parseHex("83" + "0000000000000105" + "0000000000000002" + "63");
        assertThat(decode(bytes)).isEqualTo(new MessageCodec.UnknownReply(0x105, new Epoch(2)));
    }

    @Test
    void decodesUnknownRejectionReasonAsStorageFailed() throws Exception {
        byte[] bytes =
                HexFormat.of().parseHex("86" + "0000000000000105" + "0000000000000002" + "63");
        assertThat(decodeKnown(bytes))
                .isEqualTo(
                        new PeerReply.Refused(
                                0x105, new Epoch(2), PeerReply.Reason.STORAGE_FAILED));
    }

    @Test
    void rejectsInvalidBucketAndEmptyKey() {
        byte[] read =
                encode(
                        new ReplicaRead(
                                1, Epoch.FIRST, Key.of("b", "k".getBytes(UTF_8)), 3, 2, false));
        byte[] bucket = read.clone();
        bucket[18] = '/';
        assertThatThrownBy(() -> decode(bucket))
                .isInstanceOf(MalformedException.class)
                .hasMessage("'/' is not a valid bucket name");
        byte[] empty = Arrays.copyOf(read, read.length - 1);
        empty[19] = 0;
        assertThatThrownBy(() -> decode(empty)).isInstanceOf(MalformedException.class);
    }

    @Test
    void ignoresTheLoadThatRelease09Reports() throws Exception {
        String header = "0000000000000100" + "0000000000000002";
        assertThat(decodeKnown(HexFormat.of().parseHex("05" + header + "ff" + "00")))
                .isEqualTo(new Gossip.Ping(0x100, new Epoch(2), List.of()));
        assertThat(
                        decodeKnown(
                                HexFormat.of()
                                        .parseHex(
                                                "85" + header + "ff" + "0000000000000009" + "00")))
                .isEqualTo(new Gossip.Pong(0x100, new Epoch(2), 9, List.of()));
    }

    @Test
    void decodesUnknownMemberStateAsSuspect() throws Exception {
        byte[] bytes =
                HexFormat.of()
                        .parseHex(
                                "05"
                                        + "0000000000000100"
                                        + "0000000000000002"
                                        + "00"
                                        + "01"
                                        + "63"
                                        + "026e31"
                                        + "07"
                                        + "026e32");
        Rumour suspicion = new Rumour(new NodeId("n1"), Rumour.State.SUSPECT, 7, new NodeId("n2"));
        assertThat(decodeKnown(bytes))
                .isEqualTo(new Gossip.Ping(0x100, new Epoch(2), List.of(suspicion)));
    }

    @ParameterizedTest
    @CsvSource({
        "a rumour count without rumours, 05, 00 05",
        "an oversized rumour count, 05, 00 ffffffff7f",
        "an incarnation above the maximum, 05, 00 01 00 026e31 80808080808080 10",
        "an invalid node id, 05, 00 01 00 024e31 00",
        "a negative hint age, 85, 00 fffffffffffffffe 00"
    })
    void rejectsMalformedGossip(String description, String kind, String body) {
        byte[] bytes =
                HexFormat.of()
                        .parseHex(
                                kind
                                        + "0000000000000100"
                                        + "0000000000000002"
                                        + body.replace(" ", ""));
        assertThatThrownBy(() -> decode(bytes))
                .as(description)
                .isInstanceOf(MalformedException.class);
    }
}
