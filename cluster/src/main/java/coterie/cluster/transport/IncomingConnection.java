package coterie.cluster.transport;

import coterie.cluster.environment.Environment.Timer;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.SharingDecoder;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.status.RejectionReason;
import coterie.storage.binary.MalformedException;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection that another process opened. After the handshake it carries a peer's messages. For a
 * non-member it carries one request and its response. Used on the event loop that accepted it.
 *
 * <p>An invalid frame closes this connection and affects nothing else.
 */
final class IncomingConnection implements FrameReader.FrameHandler {

    private static final Logger LOG = LoggerFactory.getLogger(IncomingConnection.class);

    private static final byte[] HEARTBEAT = {Heartbeat.KIND};

    /** A response is written to the socket in chunks of this size, one at a time. */
    private static final int RESPONSE_CHUNK_BYTES = 256 << 10;

    private enum State {
        AWAITING_HANDSHAKE,
        HANDLING_REQUEST,
        WRITING_RESPONSE,
        ESTABLISHED,
        CLOSED
    }

    private final ShardLoop loop;
    private final SharingDecoder decoder;
    private final NetSocket socket;
    private final TransportContext transport;
    private final NonMemberRequestCounter requests;
    private final FrameReader reader = new FrameReader();
    private final Heartbeat heartbeat;
    private State state = State.AWAITING_HANDSHAKE;
    private @Nullable Timer timer;
    private @Nullable Peer remotePeer;
    private @Nullable Greeting greeting;

    IncomingConnection(
            ShardLoop loop,
            NetSocket socket,
            TransportContext transport,
            NonMemberRequestCounter requests) {
        this.loop = loop;
        this.decoder = new SharingDecoder(loop.codec());
        this.socket = socket;
        this.transport = transport;
        this.requests = requests;
        this.heartbeat =
                new Heartbeat(
                        loop,
                        transport.limits().heartbeatInterval(),
                        () -> write(HandshakeFrame.framed(HEARTBEAT, HEARTBEAT.length)),
                        this::close);
        // A connection that is rejected at once can still fail while it closes.
        socket.exceptionHandler(this::onFailure);
    }

    /** Starts reading from the socket. */
    void open(Consumer<IncomingConnection> onClosed) {
        Duration timeout = transport.limits().handshakeTimeout();
        rejectAfter(
                timeout,
                RejectionReason.TIMEOUT,
                "no handshake within " + timeout.toMillis() + " ms");
        transport.authenticator().secureIncoming(socket);
        socket.closeHandler(_ -> {
            markClosed();
            onClosed.accept(this);
        });
        VertxInternals.receive(socket, this::onBytes);
    }

    private void onFailure(Throwable failure) {
        String authenticationError = PeerAuthenticator.authenticationError(failure);
        if (authenticationError != null && state == State.AWAITING_HANDSHAKE) {
            reject(RejectionReason.UNTRUSTED, authenticationError);
        } else {
            LOG.debug("connection from {}", socket.remoteAddress(), failure);
        }
    }

    boolean isAwaitingHandshake() {
        return state == State.AWAITING_HANDSHAKE;
    }

    /** Whether the peer is no longer a member, has moved to another address, or was replaced. */
    boolean isPeerRetired() {
        return (remotePeer != null && remotePeer.isRetired())
                || (greeting != null && transport.peers().isReplaced(greeting));
    }

    /** Rejects the connection without reading its handshake. */
    void rejectAsOverloaded(String detail) {
        reject(RejectionReason.OVERLOADED, detail);
    }

    void close() {
        markClosed();
        var _ = socket.close();
    }

    /** Resets the connection, as a process crash would. */
    void abort() {
        markClosed();
        Sockets.reset(socket);
    }

    private void markClosed() {
        cancelTimer();
        heartbeat.stop();
        reader.release();
        switch (state) {
            case HANDLING_REQUEST, WRITING_RESPONSE -> requests.release();
            case ESTABLISHED -> {
                transport.counters().incomingConnections.decrementAndGet();
                Peer peer = remotePeer;
                Greeting peerGreeting = greeting;
                if (peer != null && peerGreeting != null) {
                    peer.onIncomingClosed(peerGreeting);
                }
            }
            case AWAITING_HANDSHAKE, CLOSED -> {}
        }
        state = State.CLOSED;
    }

    private void onBytes(Buffer chunk) {
        if (state == State.CLOSED) {
            return;
        }
        heartbeat.onBytesReceived();
        transport.counters().bytesIn.add(chunk.length());
        try {
            reader.read(chunk, this);
        } catch (MalformedException malformed) {
            onMalformedFrame(malformed);
        }
    }

    private void onMalformedFrame(MalformedException malformed) {
        transport.counters().malformedFrames.increment();
        switch (state) {
            case AWAITING_HANDSHAKE ->
                    reject(
                            RejectionReason.MALFORMED,
                            "invalid handshake: " + malformed.getMessage());
            case HANDLING_REQUEST ->
                    reject(RejectionReason.MALFORMED, "unexpected data after a join request");
            case WRITING_RESPONSE, ESTABLISHED, CLOSED -> {
                LOG.warn(
                        "{} sent a malformed frame; closing its connection: {}",
                        remotePeer == null ? socket.remoteAddress() : remotePeer.id(),
                        malformed.getMessage());
                close();
            }
        }
    }

    /** The request fails as overloaded, on whichever node has sent it. */
    @Override
    public void onDiscarded(byte[] bytes, int offset, int length) throws MalformedException {
        Peer peer = Objects.requireNonNull(remotePeer);
        switch (MessageCodec.decodeHeader(bytes, offset)) {
            case MessageCodec.UnknownRequest request ->
                    sendRejection(peer, request, PeerReply.Reason.OVERLOADED);
            case MessageCodec.UnknownReply reply ->
                    peer.onMessage(
                            new PeerReply.Refused(
                                    reply.id(), reply.epoch(), PeerReply.Reason.OVERLOADED));
            case MessageCodec.KnownMessage _ -> throw new AssertionError();
        }
    }

    private void sendRejection(
            Peer peer, MessageCodec.UnknownRequest request, PeerReply.Reason reason) {
        if (!loop.send(peer.id(), new PeerReply.Refused(request.id(), request.epoch(), reason))) {
            transport.peers().countDroppedSend();
        }
    }

    @Override
    public boolean onFrame(byte[] bytes, int offset, int length) throws MalformedException {
        Peer peer = remotePeer;
        if (state == State.AWAITING_HANDSHAKE) {
            onFirstFrame(bytes, offset, length);
        } else if (peer == null) {
            throw new MalformedException("unexpected frame after a join request");
        } else if (HandshakeFrame.isHandshake(bytes, offset, length)) {
            throw new MalformedException("handshake frame on an established connection");
        } else if (!Heartbeat.isHeartbeat(bytes, offset)) {
            transport.counters().framesIn.increment();
            dispatch(peer, decoder.decode(bytes, offset, length));
        }
        return state != State.CLOSED;
    }

    private void onFirstFrame(byte[] bytes, int offset, int length) throws MalformedException {
        String authenticationError = transport.authenticator().missingCredentialError(socket);
        if (authenticationError != null) {
            reject(RejectionReason.UNTRUSTED, authenticationError);
            return;
        }
        switch (transport.handshake().readHello(bytes, offset, length)) {
            case Handshake.Accepted(Greeting peerGreeting, var _)
                    when !PeerAuthenticator.matchesNodeId(socket, peerGreeting.node()) ->
                    reject(
                            RejectionReason.UNTRUSTED,
                            "the peer's certificate does not name " + peerGreeting.node());
            case Handshake.Rejected rejected -> reject(rejected.reason(), rejected.detail());
            case Handshake.Accepted accepted -> {
                Peer peer = transport.peers().get(accepted.greeting().node());
                if (peer == null) {
                    // The peer was removed during the handshake. It will get a proper rejection
                    // when it reconnects.
                    close();
                } else {
                    acceptPeer(peer, accepted);
                }
            }
            case Handshake.NonMemberRequest request -> onNonMemberRequest(request);
            case Handshake.RejectedByPeer _ -> close();
        }
    }

    private void acceptPeer(Peer peer, Handshake.Accepted accepted) {
        cancelTimer();
        remotePeer = peer;
        greeting = accepted.greeting();
        peer.onIncomingOpened(accepted.greeting());
        peer.setAlternateAddress(addressOf(accepted.greeting()), true);
        accepted.greeting().movedPeers().forEach(transport.peers()::suggestAddress);
        state = State.ESTABLISHED;
        transport.counters().incomingConnections.incrementAndGet();
        heartbeat.start();
        reader.setLimit(transport.limits().frameBytes());
        reader.countAgainst(transport.memory());
        write(transport.handshake().welcome(accepted, loop.index()));
        peer.retryConnections();
    }

    /**
     * Returns the advertised address. A wildcard host is replaced with the connection's remote
     * host.
     */
    private HostPort addressOf(Greeting peerGreeting) {
        HostPort advertised = peerGreeting.peerAddress();
        String remote = socket.remoteAddress().hostAddress();
        return advertised.isWildcard() && remote != null
                ? new HostPort(remote, advertised.port())
                : advertised;
    }

    private void onNonMemberRequest(Handshake.NonMemberRequest request) {
        NonMemberListener listener = transport.peers().nonMemberListener();
        if (listener == null) {
            reject(RejectionReason.NO_ANSWER, "this node does not accept join requests now");
        } else if (!requests.tryAcquire()) {
            reject(
                    RejectionReason.OVERLOADED,
                    NonMemberRequestCounter.MAX_IN_PROGRESS + " join requests are already pending");
        } else {
            cancelTimer();
            state = State.HANDLING_REQUEST;
            Duration timeout = transport.limits().responseTimeout();
            rejectAfter(
                    timeout,
                    RejectionReason.NO_ANSWER,
                    "no response within " + timeout.toMillis() + " ms");
            Consumer<byte[]> onResponse =
                    response -> loop.execute(() -> respond(request.version(), response));
            String remote = String.valueOf(socket.remoteAddress());
            // Runs as a shard task, so that an exception from the listener stops the node.
            loop.execute(
                    () -> listener.onRequest(request.request().getBytes(), remote, onResponse));
        }
    }

    private void respond(ProtocolVersion version, byte[] response) {
        if (state != State.HANDLING_REQUEST) {
            return;
        }
        if (response.length > NonMemberFrame.MAX_RESPONSE_BYTES) {
            reject(
                    RejectionReason.NO_ANSWER,
                    "the response would have "
                            + response.length
                            + " bytes, but at most "
                            + NonMemberFrame.MAX_RESPONSE_BYTES
                            + " are allowed");
        } else {
            state = State.WRITING_RESPONSE;
            writeResponseFrom(NonMemberFrame.encodeResponse(version, response), 0);
        }
    }

    /** Writes the rest of the frame in chunks, and then closes the connection. */
    private void writeResponseFrom(Buffer frame, int offset) {
        if (state != State.WRITING_RESPONSE) {
            return;
        }
        if (offset == frame.length()) {
            close();
            return;
        }
        int chunkEnd = Math.min(frame.length(), offset + RESPONSE_CHUNK_BYTES);
        socket.write(frame.slice(offset, chunkEnd))
                .onComplete(_ -> writeResponseFrom(frame, chunkEnd), _ -> close());
    }

    private void rejectAfter(Duration timeout, RejectionReason reason, String detail) {
        timer = loop.schedule(timeout.toNanos(), () -> reject(reason, detail));
    }

    private void reject(RejectionReason reason, String detail) {
        transport.counters().countRejection(reason);
        transport
                .rejectionLog()
                .log(String.valueOf(socket.remoteAddress().hostAddress()), reason, detail);
        if (state == State.WRITING_RESPONSE) {
            // Part of the response is already written,
            // and a graceful close could wait forever for the rest.
            abort();
        } else {
            write(HandshakeFrame.rejection(reason, detail));
            close();
        }
    }

    private void write(Buffer frame) {
        var _ = socket.write(frame);
    }

    private void dispatch(Peer sender, MessageCodec.Decoded decoded) {
        switch (decoded) {
            case MessageCodec.KnownMessage known -> sender.onMessage(known.message());
            case MessageCodec.UnknownRequest unknown -> {
                transport.counters().unknownMessages.increment();
                sendRejection(sender, unknown, PeerReply.Reason.UNSUPPORTED);
            }
            case MessageCodec.UnknownReply _ -> transport.counters().unknownMessages.increment();
        }
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
