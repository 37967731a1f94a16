package coterie.cluster.transport;

import coterie.cluster.environment.Backoff;
import coterie.cluster.environment.Environment.Timer;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.status.RejectionReason;
import coterie.storage.binary.MalformedException;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One shard's connection to one peer. It opens at the first message or earlier, and reconnects when
 * it is lost.
 *
 * <p>It carries this shard's requests and replies. The peer's messages arrive on connections that
 * the peer opened. A message therefore always leaves from its shard's own event loop, and loops
 * never share a socket.
 *
 * <p>Messages are queued while it connects. They are dropped between attempts, because their
 * senders have been told that the peer is unreachable. Used on its loop only.
 */
final class OutgoingConnection {

    private static final Logger LOG = LoggerFactory.getLogger(OutgoingConnection.class);

    /**
     * How often the connection may be reopened in order to reach the peer's event loop that owns
     * the same partitions.
     */
    static final int MAX_REDIALS = 16;

    /**
     * Redials pause for a random time. The peer assigns connections to its loops round-robin, so
     * loops that redial in lockstep would always reach the wrong loop.
     */
    private static final long MAX_REDIAL_PAUSE_NANOS = 4_000_000;

    private enum State {
        IDLE,
        CONNECTING,
        HANDSHAKING,
        READY,
        BACKING_OFF,
        CLOSED
    }

    private final ShardLoop loop;
    private final Peer peer;
    private final TransportContext transport;
    private final NetClient client;
    private final Backoff backoff;
    private int failures;
    private final Outbox outbox;
    private final Heartbeat heartbeat;
    private State state = State.IDLE;
    private FrameReader reader = new FrameReader();
    private @Nullable NetSocket socket;
    private @Nullable Timer timer;
    private @Nullable Greeting welcome;
    private HostPort attemptedAddress;
    private Future<HostPort> resolvedAddress = Future.failedFuture("no attempt has begun");
    private int redialsLeft = MAX_REDIALS;
    private String lastProblem = "";

    OutgoingConnection(ShardLoop loop, Peer peer, TransportContext transport, NetClient client) {
        this.loop = loop;
        this.peer = peer;
        this.transport = transport;
        this.client = client;
        this.attemptedAddress = peer.address();
        PeerSettings.Limits limits = transport.limits();
        this.backoff =
                new Backoff(limits.initialRetryDelay().toNanos(), limits.maxRetryDelay().toNanos());
        this.outbox =
                new Outbox(
                        loop, limits, transport.counters(), transport.memory(), peer::delayNanos);
        this.heartbeat =
                new Heartbeat(
                        loop,
                        limits.heartbeatInterval(),
                        outbox::addHeartbeat,
                        () -> disconnectAndRetry("it stopped responding"));
    }

    Peer peer() {
        return peer;
    }

    /** Sends the message, or queues it while connecting. Returns false if it was dropped. */
    boolean send(Message message) {
        if (state == State.IDLE) {
            open();
        }
        return state != State.BACKING_OFF && state != State.CLOSED && outbox.add(message);
    }

    boolean isCongested() {
        return outbox.isCongested();
    }

    /**
     * Starts connecting, unless the connection is established, being established or permanently
     * closed.
     */
    void open() {
        if (state == State.IDLE || state == State.BACKING_OFF) {
            cancelTimer();
            state = State.CONNECTING;
            connect();
        }
    }

    private void connect() {
        attemptedAddress = peer.address();
        resolvedAddress = NameLookup.SYSTEM.resolve(attemptedAddress, loop.context());
        dial();
    }

    /** Redials reuse the resolved address, because a slow resolver would delay each of them. */
    private void dial() {
        loop.context()
                .runOnContext(_ ->
                        resolvedAddress
                                .map(Sockets::address)
                                .compose(client::connect)
                                .onComplete(
                                        this::startHandshake,
                                        failure ->
                                                disconnectAndRetry(
                                                        "cannot connect: "
                                                                + failure.getMessage())));
    }

    /** Reconnects immediately if the connection is backing off. */
    void retry() {
        if (state == State.BACKING_OFF) {
            open();
        }
    }

    /** Disconnects from a peer that is now blocked, or reconnects to one that no longer is. */
    void onBlockedPeersChanged() {
        if (!peer.isBlocked()) {
            retry();
        } else if (socket != null) {
            disconnectAndRetry("it is cut off by a simulated network partition");
        }
    }

    void disconnectIfReplaced() {
        if (state == State.READY && welcome != null && transport.peers().isReplaced(welcome)) {
            disconnectAndRetry("another data directory has taken its place");
        }
    }

    /** Writes the queued messages, then closes permanently. */
    Future<Void> close() {
        NetSocket activeSocket = socket;
        outbox.writeAll();
        markClosed();
        return activeSocket == null ? Future.succeededFuture() : activeSocket.close();
    }

    /** Closes permanently, and discards undelivered messages. */
    Future<Void> abort() {
        NetSocket activeSocket = socket;
        markClosed();
        if (activeSocket != null) {
            Sockets.reset(activeSocket);
        }
        return Future.succeededFuture();
    }

    private void markClosed() {
        outbox.clear();
        if (state == State.READY) {
            transport.counters().outgoingConnections.decrementAndGet();
        }
        cancelTimer();
        state = State.CLOSED;
        socket = null;
    }

    private void startHandshake(NetSocket newSocket) {
        if (state != State.CONNECTING) {
            var _ = newSocket.close();
            return;
        }
        socket = newSocket;
        state = State.HANDSHAKING;
        if (peer.isBlocked()) {
            onBlockedPeersChanged();
            return;
        }
        reader = new FrameReader();
        newSocket.exceptionHandler(failure -> onFailure(newSocket, failure));
        newSocket.closeHandler(_ -> onClosed(newSocket));
        newSocket.handler(chunk -> onBytes(newSocket, chunk));
        Duration timeout = transport.limits().handshakeTimeout();
        timer =
                loop.schedule(
                        timeout.toNanos(),
                        () -> disconnectAndRetry("the handshake took longer than " + timeout));
        transport.authenticator().secureOutgoing(newSocket);
        var _ = newSocket.write(transport.handshake().hello(loop.index()));
    }

    private void onFailure(NetSocket source, Throwable failure) {
        String authenticationError = PeerAuthenticator.authenticationError(failure);
        if (authenticationError != null && source.equals(socket)) {
            onAuthenticationFailed(authenticationError);
        } else {
            LOG.debug("connection to {}", peer.id(), failure);
        }
    }

    private void onAuthenticationFailed(String reason) {
        disconnectAndRetry(reason, new Handshake.RejectedByPeer(RejectionReason.UNTRUSTED, reason));
    }

    private void onBytes(NetSocket source, Buffer chunk) {
        if (!source.equals(socket)) {
            return;
        }
        heartbeat.onBytesReceived();
        transport.counters().bytesIn.add(chunk.length());
        try {
            reader.read(chunk, (bytes, offset, length) -> onFrame(source, bytes, offset, length));
        } catch (MalformedException malformed) {
            transport.counters().malformedFrames.increment();
            disconnectAndRetry("sent an invalid handshake: " + malformed.getMessage());
        }
    }

    /**
     * Handles the reply to the hello. Later frames are ignored: they are heartbeats, or come from a
     * newer protocol version.
     */
    private boolean onFrame(NetSocket source, byte[] bytes, int offset, int length)
            throws MalformedException {
        if (state == State.HANDSHAKING && !PeerAuthenticator.matchesNodeId(source, peer.id())) {
            onAuthenticationFailed("its certificate does not name " + peer.id());
        } else if (state == State.HANDSHAKING) {
            switch (transport.handshake().readWelcome(peer.id(), bytes, offset, length)) {
                case Handshake.Accepted accepted -> {
                    if (isOnMismatchedLoop(accepted.greeting()) && redialsLeft > 0) {
                        redial(source);
                    } else {
                        onEstablished(source, accepted.greeting());
                    }
                }
                case Handshake.NonMemberRequest _ ->
                        throw new MalformedException("expected a welcome frame, but got a request");
                case Handshake.Rejected rejected -> {
                    transport.counters().countRejection(rejected.reason());
                    // A running member of an old release must keep this node from migrating the
                    // cluster.
                    disconnectAndRetry(
                            "refused: " + rejected.detail(),
                            rejected.reason() == RejectionReason.INCOMPATIBLE_VERSION
                                    ? new Handshake.RejectedByPeer(
                                            rejected.reason(), rejected.detail())
                                    : null);
                }
                case Handshake.RejectedByPeer rejected -> {
                    transport.counters().countRejectionByPeer(rejected.reason());
                    onRejectedByPeer(rejected);
                }
            }
        }
        return state == State.READY;
    }

    /*
     * Stops retrying if this node is rejected as a former member, because removal is permanent.
     */
    private void onRejectedByPeer(Handshake.RejectedByPeer rejected) {
        disconnectAndRetry("it rejects this node: " + rejected.detail(), rejected);
        if (rejected.reason() == RejectionReason.FORMER_MEMBER) {
            cancelTimer();
        }
    }

    /*
     * Nodes with the same number of shards assign a partition to the same shard index. Connecting
     * loops with the same index therefore saves a thread switch per message. The caller cannot
     * choose which loop accepts the connection, so it redials on a mismatch.
     */
    private boolean isOnMismatchedLoop(Greeting greeting) {
        return loop.index() % greeting.loopCount() != greeting.loopIndex();
    }

    private void redial(NetSocket newSocket) {
        redialsLeft--;
        cancelTimer();
        socket = null;
        state = State.CONNECTING;
        var _ = newSocket.close();
        timer =
                loop.schedule(
                        loop.environment().random().nextLong(MAX_REDIAL_PAUSE_NANOS), this::dial);
    }

    private void onEstablished(NetSocket newSocket, Greeting greeting) {
        cancelTimer();
        welcome = greeting;
        state = State.READY;
        redialsLeft = MAX_REDIALS;
        failures = 0;
        lastProblem = "";
        transport.counters().outgoingConnections.incrementAndGet();
        outbox.open(newSocket, greeting.maxFrameBytes());
        heartbeat.start();
        peer.onOutgoingOpened(attemptedAddress, greeting);
        greeting.movedPeers().forEach(transport.peers()::suggestAddress);
    }

    private void onClosed(NetSocket source) {
        if (source.equals(socket)) {
            disconnectAndRetry("the connection was closed");
        }
    }

    private void disconnectAndRetry(String problem) {
        disconnectAndRetry(problem, null);
    }

    private void disconnectAndRetry(String problem, Handshake.@Nullable RejectedByPeer rejection) {
        if (state == State.CLOSED) {
            return;
        }
        redialsLeft = MAX_REDIALS;
        NetSocket oldSocket = socket;
        boolean wasReady = state == State.READY;
        cancelTimer();
        socket = null;
        state = State.BACKING_OFF;
        outbox.clear();
        if (oldSocket != null) {
            var _ = oldSocket.close();
        }
        if (wasReady) {
            transport.counters().outgoingConnections.decrementAndGet();
            peer.onOutgoingClosed();
        } else {
            peer.onConnectFailed(attemptedAddress, rejection);
        }
        // Logs a recurring problem once, not at every retry.
        if (!problem.equals(lastProblem)) {
            LOG.info("{} at {}: {}", peer.id(), attemptedAddress, problem);
            lastProblem = problem;
        }
        timer =
                loop.schedule(
                        backoff.jitteredDelayNanos(failures++, loop.environment().random()),
                        this::retry);
    }

    private void cancelTimer() {
        heartbeat.stop();
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
