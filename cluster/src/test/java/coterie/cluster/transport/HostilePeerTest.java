package coterie.cluster.transport;

import static coterie.cluster.transport.TransportFixture.N1;
import static coterie.cluster.transport.TransportFixture.N2;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.Gossip;
import coterie.cluster.message.PeerReply;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.status.RejectionReason;
import coterie.ring.Epoch;
import coterie.ring.await.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests invalid input on the peer port. After each test, a valid peer must still be served. */
class HostilePeerTest {

    private final TransportFixture fixture = new TransportFixture();
    private final RecordingPeerListener listener = new RecordingPeerListener();
    private final BlockingQueue<Consumer<byte[]>> pendingResponders = new LinkedBlockingQueue<>();
    private PeerTransport node = fixture.create(fixture.settings(N1), 1);

    @BeforeEach
    void start() {
        fixture.start(node, listener);
    }

    @AfterEach
    void assertValidPeerIsStillServed() throws Exception {
        try (RawPeer validPeer = connectAsMember()) {
            validPeer.writeFrame(RawPeer.bytesOf(new Gossip.Ping(99, Epoch.FIRST, List.of())));
            assertThat(listener.nextMessage())
                    .isEqualTo(
                            new RecordingPeerListener.Received(
                                    N2, new Gossip.Ping(99, Epoch.FIRST, List.of())));
        }
        assertThat(fixture.fatalErrors).isEmpty();
        fixture.close();
    }

    private RawPeer connectAsMember() throws Exception {
        RawPeer peer = new RawPeer(fixture.address(N1));
        assertThat(peer.sendHello(fixture.settings(N2), fixture.settings(N1)))
                .isInstanceOf(Handshake.Accepted.class);
        return peer;
    }

    @Test
    void closesAConnectionThatSpeaksHttp() throws Exception {
        try (RawPeer peer = new RawPeer(fixture.address(N1))) {
            peer.write("GET / HTTP/1.1\r\nHost: n1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(peer.isClosedByPeer()).isTrue();
        }
        assertThat(node.statistics().malformedFrames()).isEqualTo(1);
        assertThat(node.statistics().rejectedHandshakes())
                .containsEntry(RejectionReason.MALFORMED, 1L);
    }

    @Test
    void rejectsInvalidHandshakeWithAReason() throws Exception {
        try (RawPeer peer = new RawPeer(fixture.address(N1))) {
            peer.writeFrame("what is this".getBytes(StandardCharsets.US_ASCII));
            byte[] response = peer.readFrame();
            assertThat(
                            RawPeer.handshake(fixture.settings(N2))
                                    .readWelcome(N1, response, 0, response.length))
                    .isInstanceOfSatisfying(
                            Handshake.RejectedByPeer.class,
                            rejected -> {
                                assertThat(rejected.reason()).isEqualTo(RejectionReason.MALFORMED);
                                assertThat(rejected.detail()).contains("invalid handshake");
                            });
            assertThat(peer.isClosedByPeer()).isTrue();
        }
    }

    @Test
    void rejectsMessageBeforeTheHandshake() throws Exception {
        try (RawPeer peer = new RawPeer(fixture.address(N1))) {
            peer.writeFrame(RawPeer.bytesOf(new Gossip.Ping(1, Epoch.FIRST, List.of())));
            assertThat(peer.isClosedByPeer()).isTrue();
        }
        assertThat(listener.messages).isEmpty();
        assertThat(node.statistics().framesIn()).isZero();
    }

    @Test
    void rejectsOversizedHandshake() throws Exception {
        try (RawPeer peer = new RawPeer(fixture.address(N1))) {
            peer.write(HexFormat.of().parseHex("00001001"));
            assertThat(peer.isClosedByPeer()).isTrue();
        }
        assertThat(node.statistics().malformedFrames()).isEqualTo(1);
    }

    @Test
    void closesAConnectionWhoseFrameIsTooLong() throws Exception {
        try (RawPeer peer = connectAsMember()) {
            byte[] length = new byte[FrameReader.HEADER_BYTES];
            ByteBuffer.wrap(length).putInt(TransportFixture.LIMITS.frameBytes() + 1);
            peer.write(length);
            assertThat(peer.isClosedByPeer()).isTrue();
        }
        assertThat(node.statistics().malformedFrames()).isEqualTo(1);
    }

    @Test
    void closesConnectionOnMalformedMessage() throws Exception {
        try (RawPeer peer = connectAsMember()) {
            peer.writeFrame(HexFormat.of().parseHex("01020304"));
            assertThat(peer.isClosedByPeer()).isTrue();
        }
        assertThat(node.statistics().malformedFrames()).isEqualTo(1);
        assertThat(listener.messages).isEmpty();
    }

    @Test
    void discardsIncompleteFrameWhenTheConnectionCloses() throws Exception {
        try (RawPeer peer = connectAsMember()) {
            peer.write(HexFormat.of().parseHex("000000ff0102"));
        }
        assertThat(listener.messages).isEmpty();
        assertThat(node.statistics().malformedFrames()).isZero();
    }

    @Test
    void readsAFrameThatComesByteByByte() throws Exception {
        try (RawPeer peer = connectAsMember()) {
            byte[] message = RawPeer.bytesOf(new Gossip.Ping(4, Epoch.FIRST, List.of()));
            byte[] length = new byte[FrameReader.HEADER_BYTES];
            ByteBuffer.wrap(length).putInt(message.length);
            for (byte b : length) {
                peer.write(new byte[] {b});
            }
            for (byte b : message) {
                peer.write(new byte[] {b});
            }
            assertThat(listener.nextMessage().message())
                    .isEqualTo(new Gossip.Ping(4, Epoch.FIRST, List.of()));
        }
    }

    @Test
    void rejectsUnknownRequestAsUnsupported() throws Exception {
        HostPort address = fixture.address(N2);
        try (ServerSocket server =
                        new ServerSocket(address.port(), 1, InetAddress.getByName(address.host()));
                RawPeer peer = connectAsMember();
                RawPeer replyConnection = new RawPeer(server.accept())) {
            replyConnection.acceptHello(fixture.settings(N2));

            peer.writeFrame(
                    HexFormat.of()
                            .parseHex("7f" + "0000000000000105" + "0000000000000001" + "cafe"));

            assertThat(replyConnection.readFrame())
                    .isEqualTo(
                            RawPeer.bytesOf(
                                    new PeerReply.Refused(
                                            0x105, Epoch.FIRST, PeerReply.Reason.UNSUPPORTED)));
        }
        assertThat(node.statistics().unknownMessages()).isEqualTo(1);
    }

    @Test
    void countsUnknownReplyAndKeepsTheConnection() throws Exception {
        try (RawPeer peer = connectAsMember()) {
            peer.writeFrame(
                    HexFormat.of().parseHex("ff" + "0000000000000105" + "0000000000000001"));
            peer.writeFrame(RawPeer.bytesOf(new Gossip.Ping(2, Epoch.FIRST, List.of())));
            assertThat(listener.nextMessage().message())
                    .isEqualTo(new Gossip.Ping(2, Epoch.FIRST, List.of()));
        }
        assertThat(node.statistics().unknownMessages()).isEqualTo(1);
    }

    @Test
    void rejectsConnectionWhenTooManyHandshakesArePending() throws Exception {
        List<RawPeer> waiting = new ArrayList<>();
        try {
            for (int i = 0; i < PeerServer.MAX_PENDING_HANDSHAKES; i++) {
                waiting.add(new RawPeer(fixture.address(N1)));
            }
            try (RawPeer peer = new RawPeer(fixture.address(N1))) {
                assertThat(peer.isClosedByPeer()).isTrue();
            }
        } finally {
            for (RawPeer peer : waiting) {
                peer.close();
            }
        }
        assertThat(node.statistics().rejectedHandshakes())
                .containsEntry(RejectionReason.OVERLOADED, 1L);
        Await.until("a connection is accepted", this::isAccepted);
    }

    /** Opens a connection with a request that stays pending. */
    private RawPeer sendNonMemberRequest() throws Exception {
        node.setNonMemberListener((_, _, responder) -> pendingResponders.add(responder));
        RawPeer nonMember = new RawPeer(fixture.address(N1));
        nonMember.write(NonMemberFrame.encodeRequest(new byte[] {1}).getBytes());
        return nonMember;
    }

    private void assertRejected(RawPeer nonMember, RejectionReason reason) throws Exception {
        byte[] response = nonMember.readFrame();
        assertThat(NonMemberFrame.readReply(response, 0, response.length).rejection())
                .satisfies(rejection -> assertThat(rejection.reason()).isEqualTo(reason));
        assertThat(nonMember.isClosedByPeer()).isTrue();
        assertThat(node.statistics().rejectedHandshakes()).containsEntry(reason, 1L);
    }

    @Test
    void rejectsSecondNonMemberRequestOnOneConnection() throws Exception {
        try (RawPeer nonMember = sendNonMemberRequest()) {
            Consumer<byte[]> responder = Await.next(pendingResponders);
            nonMember.write(NonMemberFrame.encodeRequest(new byte[] {2}).getBytes());
            assertRejected(nonMember, RejectionReason.MALFORMED);
            responder.accept(new byte[1]);
        }
        assertThat(node.statistics().malformedFrames()).isEqualTo(1);
        assertThat(pendingResponders).isEmpty();
    }

    @Test
    void closesConnectionOnAnyFrameAfterANonMemberRequest() throws Exception {
        for (String frameHex : List.of("00000009" + "00".repeat(9), "00001001", "00000000")) {
            long before = node.statistics().malformedFrames();
            try (RawPeer nonMember = sendNonMemberRequest()) {
                Await.next(pendingResponders);
                nonMember.write(HexFormat.of().parseHex(frameHex));
                assertThat(nonMember.isClosedByPeer()).isTrue();
            }
            assertThat(node.statistics().malformedFrames()).isEqualTo(before + 1);
        }
        assertThat(node.statistics().framesIn()).isZero();
    }

    @Test
    void rejectsNonMemberRequestWithWrongLength() throws Exception {
        node.setNonMemberListener((_, _, responder) -> pendingResponders.add(responder));
        try (RawPeer nonMember = new RawPeer(fixture.address(N1))) {
            nonMember.writeFrame(
                    HexFormat.of().parseHex("436f7465" + "04" + "00010000" + "7f" + "01"));
            assertRejected(nonMember, RejectionReason.MALFORMED);
        }
        assertThat(pendingResponders).isEmpty();
    }

    @Test
    void rejectsNonMemberRequestWithIncompatibleProtocol() throws Exception {
        node.setNonMemberListener((_, _, responder) -> pendingResponders.add(responder));
        try (RawPeer nonMember = new RawPeer(fixture.address(N1))) {
            nonMember.writeFrame(HexFormat.of().parseHex("436f7465" + "04" + "00020000"));
            assertRejected(nonMember, RejectionReason.INCOMPATIBLE_VERSION);
        }
        assertThat(pendingResponders).isEmpty();
    }

    @Test
    void closesEstablishedConnectionOnAnotherHandshakeFrame() throws Exception {
        node.setNonMemberListener((_, _, responder) -> pendingResponders.add(responder));
        try (RawPeer peer = connectAsMember()) {
            peer.write(NonMemberFrame.encodeRequest(new byte[32]).getBytes());
            assertThat(peer.isClosedByPeer()).isTrue();
        }
        try (RawPeer peer = connectAsMember()) {
            peer.write(RawPeer.handshake(fixture.settings(N2)).hello(0).getBytes());
            assertThat(peer.isClosedByPeer()).isTrue();
        }
        assertThat(node.statistics().malformedFrames()).isEqualTo(2);
        assertThat(node.statistics().unknownMessages()).isZero();
        assertThat(pendingResponders).isEmpty();
    }

    @Test
    void pendingNonMemberRequestsDoNotBlockPeerHandshakes() throws Exception {
        List<RawPeer> nonMembers = new ArrayList<>();
        try {
            for (int i = 0; i < NonMemberRequestCounter.MAX_IN_PROGRESS; i++) {
                nonMembers.add(sendNonMemberRequest());
                Await.next(pendingResponders);
            }
            connectAsMember().close();
            try (RawPeer extra = sendNonMemberRequest()) {
                assertRejected(extra, RejectionReason.OVERLOADED);
            }
        } finally {
            for (RawPeer nonMember : nonMembers) {
                nonMember.close();
            }
        }
    }

    private boolean isAccepted() throws Exception {
        try (RawPeer peer = new RawPeer(fixture.address(N1))) {
            return peer.sendHello(fixture.settings(N2), fixture.settings(N1))
                    instanceof Handshake.Accepted;
        } catch (IOException rejected) {
            return false;
        }
    }

    @Test
    void closesConnectionWhenTheHandshakeTimesOut() throws Exception {
        TransportFixture.await(node.abort());
        PeerSettings.Limits limits =
                new PeerSettings.Limits(
                        64 << 10,
                        1 << 20,
                        Duration.ofMillis(20),
                        Await.LIMIT,
                        Duration.ofMillis(1),
                        Duration.ofMillis(50),
                        Await.LIMIT);
        node = fixture.create(fixture.settings(TransportFixture.CLUSTER, N1, limits), 1);
        fixture.start(node, listener);
        try (RawPeer peer = new RawPeer(fixture.address(N1))) {
            assertThat(peer.isClosedByPeer()).isTrue();
        }
        assertThat(node.statistics().rejectedHandshakes())
                .containsEntry(RejectionReason.TIMEOUT, 1L);
    }
}
