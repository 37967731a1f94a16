package coterie.cluster.transport;

import static coterie.cluster.transport.TransportFixture.N1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.transport.status.RejectionReason;
import coterie.ring.await.Await;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests requests from a non-member to a member, over real sockets. */
class NonMemberCallTest {

    private static final Duration TIMEOUT = Await.LIMIT;

    private final Vertx vertx = Vertx.vertx();
    private final TransportFixture fixture = new TransportFixture();
    private final BlockingQueue<ReceivedRequest> receivedRequests = new LinkedBlockingQueue<>();

    private record ReceivedRequest(String request, String remote, Consumer<byte[]> responder) {}

    @AfterEach
    void close() {
        fixture.close();
        assertThat(fixture.fatalErrors).isEmpty();
        TransportFixture.await(vertx.close());
    }

    private PeerTransport startMember(PeerSettings.Limits limits) {
        PeerTransport member =
                fixture.create(fixture.settings(TransportFixture.CLUSTER, N1, limits), 1);
        member.setNonMemberListener((request, remote, responder) ->
                receivedRequests.add(
                        new ReceivedRequest(new String(request, UTF_8), remote, responder)));
        fixture.start(member, new RecordingPeerListener());
        return member;
    }

    private Future<byte[]> send(String request) {
        return send(request.getBytes(UTF_8), TIMEOUT);
    }

    private Future<byte[]> send(byte[] request, Duration timeout) {
        return NonMemberCall.send(
                vertx, PeerAuthenticator.NONE, fixture.address(N1), request, timeout);
    }

    private static NonMemberCall.Failure failureOf(Future<byte[]> call) {
        try {
            TransportFixture.await(call);
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof NonMemberCall.Failure failure) {
                return failure;
            }
        }
        throw new AssertionError("expected a NonMemberCall.Failure: call=" + call);
    }

    private static long rejections(PeerTransport member, RejectionReason reason) {
        return member.statistics().rejectedHandshakes().getOrDefault(reason, 0L);
    }

    @Test
    void deliversRequestAndReturnsResponse() throws Exception {
        PeerTransport member = startMember(TransportFixture.LIMITS);
        Future<byte[]> call = send("may I join?");
        ReceivedRequest request = Await.next(receivedRequests);
        assertThat(request.request()).isEqualTo("may I join?");
        assertThat(request.remote()).startsWith("127.0.0.1:");
        request.responder().accept("yes".getBytes(UTF_8));
        assertThat(TransportFixture.await(call)).asString(UTF_8).isEqualTo("yes");
        assertThat(member.statistics().malformedFrames()).isZero();
        assertThat(member.statistics().incomingConnections()).isZero();
    }

    @Test
    void requestAndResponseHaveAStableEncoding() throws Exception {
        startMember(TransportFixture.LIMITS);
        try (RawPeer nonMember = new RawPeer(fixture.address(N1))) {
            nonMember.write(
                    HexFormat.of()
                            .parseHex("0000000c" + "436f7465" + "04" + "00010000" + "02" + "6869"));
            ReceivedRequest request = Await.next(receivedRequests);
            assertThat(request.request()).isEqualTo("hi");
            request.responder().accept("you".getBytes(UTF_8));
            assertThat(nonMember.readFrame())
                    .isEqualTo(
                            HexFormat.of()
                                    .parseHex("436f7465" + "05" + "00010000" + "03" + "796f75"));
            assertThat(nonMember.isClosedByPeer()).isTrue();
        }
    }

    @Test
    void supportsMaximumSizeRequestAndResponse() throws Exception {
        startMember(TransportFixture.LIMITS);
        byte[] request = new byte[NonMemberListener.MAX_REQUEST_BYTES];
        byte[] response = new byte[NonMemberListener.MAX_RESPONSE_BYTES];
        for (int i = 0; i < response.length; i++) {
            response[i] = (byte) (i * 31);
        }
        Future<byte[]> call = send(request, TIMEOUT);
        ReceivedRequest received = Await.next(receivedRequests);
        assertThat(received.request()).hasSize(request.length);
        received.responder().accept(response);
        assertThat(TransportFixture.await(call)).isEqualTo(response);
    }

    @Test
    void rejectsOversizedRequestAndZeroTimeout() {
        byte[] tooLong = new byte[NonMemberListener.MAX_REQUEST_BYTES + 1];
        assertThatThrownBy(() -> send(tooLong, TIMEOUT))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("4080 are allowed");
        assertThatThrownBy(() -> send(new byte[1], Duration.ZERO))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void failsWhenTheMemberIsUnreachable() {
        assertThat(failureOf(send("hello?")))
                .hasMessageStartingWith(fixture.address(N1) + " cannot be reached: ")
                .satisfies(failure -> assertThat(failure.rejection()).isNull());
    }

    @Test
    void failureIncludesTheRejectionReason() throws Exception {
        PeerTransport member = fixture.start(fixture.settings(N1), new RecordingPeerListener());
        NonMemberCall.Failure failure = failureOf(send("hello?"));
        assertThat(failure.rejection()).isEqualTo(RejectionReason.NO_ANSWER);
        assertThat(failure)
                .hasMessage(
                        fixture.address(N1)
                                + " rejected the request (NO_ANSWER): this node does not accept join requests now");
        assertThat(rejections(member, RejectionReason.NO_ANSWER)).isEqualTo(1);
    }

    @Test
    void isRejectedWhenTheResponseIsTooLong() throws Exception {
        PeerTransport member = startMember(TransportFixture.LIMITS);
        Future<byte[]> call = send("request");
        Await.next(receivedRequests)
                .responder()
                .accept(new byte[NonMemberListener.MAX_RESPONSE_BYTES + 1]);
        NonMemberCall.Failure failure = failureOf(call);
        assertThat(failure.rejection()).isEqualTo(RejectionReason.NO_ANSWER);
        assertThat(failure).hasMessageContaining("8388609 bytes, but at most 8388608 are allowed");
        assertThat(rejections(member, RejectionReason.NO_ANSWER)).isEqualTo(1);
    }

    @Test
    void isRejectedWhenTheHandlerTimesOutAndLateResponseIsDiscarded() throws Exception {
        PeerTransport member = startMember(limitsWithResponseTimeout(Duration.ofMillis(1)));
        Future<byte[]> call = send("first request");
        assertThat(failureOf(call).rejection()).isEqualTo(RejectionReason.NO_ANSWER);
        Await.next(receivedRequests).responder().accept(new byte[1]);
        assertThat(failureOf(send("second request")).rejection())
                .isEqualTo(RejectionReason.NO_ANSWER);
        assertThat(rejections(member, RejectionReason.NO_ANSWER)).isEqualTo(2);
    }

    private static PeerSettings.Limits limitsWithResponseTimeout(Duration timeout) {
        return new PeerSettings.Limits(
                64 << 10,
                1 << 20,
                Await.LIMIT,
                Await.LIMIT,
                Duration.ofMillis(1),
                Duration.ofMillis(50),
                timeout);
    }

    @Test
    void onlyTheFirstResponseIsSent() throws Exception {
        startMember(TransportFixture.LIMITS);
        try (RawPeer nonMember = RawPeer.withSmallReceiveBuffer(fixture.address(N1))) {
            nonMember.write(NonMemberFrame.encodeRequest("request".getBytes(UTF_8)).getBytes());
            ReceivedRequest request = Await.next(receivedRequests);
            byte[] first = new byte[NonMemberListener.MAX_RESPONSE_BYTES];
            request.responder().accept(first);
            request.responder().accept("second".getBytes(UTF_8));
            assertThat(nonMember.readAll())
                    .isEqualTo(
                            NonMemberFrame.encodeResponse(ProtocolVersion.CURRENT, first)
                                    .getBytes());
        }
    }

    @Test
    void timesOutWhenTheMemberDoesNotRespond() throws Exception {
        startMember(TransportFixture.LIMITS);
        assertThat(failureOf(send(new byte[1], Duration.ofMillis(20))))
                .hasMessage(fixture.address(N1) + " did not respond within 20 ms");
    }

    @Test
    void responseToADisconnectedCallerIsDiscarded() throws Exception {
        startMember(TransportFixture.LIMITS);
        ReceivedRequest abandoned;
        try (RawPeer caller = new RawPeer(fixture.address(N1))) {
            caller.write(NonMemberFrame.encodeRequest(new byte[1]).getBytes());
            abandoned = Await.next(receivedRequests);
        }
        abandoned.responder().accept(new byte[1]);
        Future<byte[]> call = send("second request");
        Await.next(receivedRequests).responder().accept(new byte[] {1});
        assertThat(TransportFixture.await(call)).containsExactly(1);
    }

    @Test
    void concurrentRequestsBeyondTheLimitAreRejected() throws Exception {
        PeerTransport member = startMember(TransportFixture.LIMITS);
        List<Future<byte[]>> calls = new ArrayList<>();
        List<ReceivedRequest> requests = new ArrayList<>();
        for (int i = 0; i < NonMemberRequestCounter.MAX_IN_PROGRESS; i++) {
            calls.add(send("request " + i));
            requests.add(Await.next(receivedRequests));
        }
        assertThat(failureOf(send("one more")).rejection()).isEqualTo(RejectionReason.OVERLOADED);
        assertThat(rejections(member, RejectionReason.OVERLOADED)).isEqualTo(1);
        requests.forEach(request -> request.responder().accept(request.request().getBytes(UTF_8)));
        for (int i = 0; i < calls.size(); i++) {
            assertThat(TransportFixture.await(calls.get(i)))
                    .asString(UTF_8)
                    .isEqualTo("request " + i);
        }
        // A slot is freed when the response is sent, and also when the caller disconnects.
        for (int i = 0; i < NonMemberRequestCounter.MAX_IN_PROGRESS; i++) {
            try (RawPeer disconnectingCaller = new RawPeer(fixture.address(N1))) {
                disconnectingCaller.write(NonMemberFrame.encodeRequest(new byte[1]).getBytes());
                Await.next(receivedRequests);
            }
        }
        Await.until("a request is served", this::isRequestServed);
    }

    private boolean isRequestServed() throws Exception {
        Future<byte[]> call = send("request");
        Await.until(
                "the call ends or arrives", () -> call.isComplete() || !receivedRequests.isEmpty());
        if (call.isComplete()) {
            return false;
        }
        Await.next(receivedRequests).responder().accept(new byte[1]);
        return TransportFixture.await(call).length == 1;
    }

    @Test
    void memberDisconnectsCallerThatDoesNotReadItsResponse() throws Exception {
        PeerTransport member = startMember(limitsWithResponseTimeout(Duration.ofMillis(200)));
        try (RawPeer stalledCaller = RawPeer.withSmallReceiveBuffer(fixture.address(N1))) {
            stalledCaller.write(NonMemberFrame.encodeRequest(new byte[1]).getBytes());
            Await.next(receivedRequests)
                    .responder()
                    .accept(new byte[NonMemberListener.MAX_RESPONSE_BYTES]);
            Await.until(
                    "the response times out",
                    () -> rejections(member, RejectionReason.NO_ANSWER) == 1);
            assertThat(stalledCaller.isClosedByPeer()).isTrue();
        }
    }

    @Test
    void failsOnMalformedResponse() throws Exception {
        // In order: an oversized frame, no magic number, a welcome, a truncated payload, another
        // protocol version, and a truncated frame.
        assertThat(failureForResponse("00800011")).hasMessageContaining("a frame of 8388625 bytes");
        assertThat(failureForResponse("00000004" + "48545450"))
                .hasMessageContaining("magic number");
        assertThat(failureForResponse("0000000a" + "436f7465" + "02" + "00010000" + "00"))
                .hasMessageContaining("kind 2");
        assertThat(failureForResponse("0000000b" + "436f7465" + "05" + "00010000" + "7f" + "00"))
                .hasMessageContaining("did not respond like a Coterie node");
        assertThat(failureForResponse("0000000a" + "436f7465" + "05" + "00020000" + "00"))
                .hasMessageContaining("protocol 2.0");
        assertThat(failureForResponse("000000ff" + "436f"))
                .hasMessage(fixture.address(N1) + " closed the connection without a response");
    }

    private NonMemberCall.Failure failureForResponse(String hex) throws Exception {
        try (ServerSocket server =
                new ServerSocket(
                        fixture.address(N1).port(),
                        1,
                        InetAddress.getByName(fixture.address(N1).host()))) {
            Future<byte[]> call = send("request");
            try (RawPeer member = new RawPeer(server.accept())) {
                member.readFrame();
                member.write(HexFormat.of().parseHex(hex));
            }
            NonMemberCall.Failure failure = failureOf(call);
            assertThat(failure.rejection()).isNull();
            return failure;
        }
    }
}
