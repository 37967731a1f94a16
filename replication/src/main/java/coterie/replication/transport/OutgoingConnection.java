package coterie.replication.transport;

import coterie.replication.membership.metadata.HostPort;
import coterie.replication.shard.Backoff;
import coterie.replication.shard.Environment.Timer;
import coterie.replication.transport.message.Message;
import coterie.storage.binary.MalformedException;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.net.NetSocketInternal;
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
     * How often it may be opened again, to come to the loop of the peer's that has the same
     * partitions.
     */
    static final int MAX_DRAWS = 16;

    /**
     * The longest pause before another draw. The peer deals connections to its loops in turn, so
     * loops that drew in step would get each other's every time.
     */
    private static final long DRAW_PAUSE_NANOS = 4_000_000;

    private enum State {
        IDLE,
        CONNECTING,
        GREETING,
        READY,
        WAITING,
        CLOSED
    }

    private final ShardLoop loop;
    private final Peer peer;
    private final TransportParts parts;
    private final NetClient client;
    private final Backoff backoff;
    private int failures;
    private final Outbox outbox;
    private final Heartbeat heartbeat;
    private State state = State.IDLE;
    private FrameReader reader = new FrameReader();
    private @Nullable NetSocketInternal socket;
    private @Nullable Timer timer;
    private HostPort tried;
    private Future<HostPort> resolved = Future.failedFuture("no attempt has begun");
    private int drawsLeft = MAX_DRAWS;
    private String lastTrouble = "";

    OutgoingConnection(ShardLoop loop, Peer peer, TransportParts parts, NetClient client) {
        this.loop = loop;
        this.peer = peer;
        this.parts = parts;
        this.client = client;
        this.tried = peer.address();
        PeerSettings.Limits limits = parts.limits();
        this.backoff = new Backoff(limits.firstRetry().toNanos(), limits.longestRetry().toNanos());
        this.outbox = new Outbox(loop, limits, parts.counters());
        this.heartbeat =
                new Heartbeat(
                        loop,
                        limits.heartbeat(),
                        outbox::addHeartbeat,
                        () -> lost("it stopped responding"));
    }

    Peer peer() {
        return peer;
    }

    /** Sends the message, or lets it wait for the connection; false if it was dropped. */
    boolean send(Message message) {
        if (state == State.IDLE) {
            open();
        }
        return state != State.WAITING && state != State.CLOSED && outbox.add(message);
    }

    boolean isCongested() {
        return outbox.isCongested();
    }

    /** Makes sure that the connection stands, or that an attempt is in progress. */
    void open() {
        if (state == State.IDLE || state == State.WAITING) {
            cancelTimer();
            state = State.CONNECTING;
            connect();
        }
    }

    private void connect() {
        tried = peer.address();
        resolved = NameLookup.SYSTEM.resolve(tried, loop.context());
        dial();
    }

    /** Further draws reuse the address, or a slow resolver would delay each of them. */
    private void dial() {
        loop.context()
                .runOnContext(_ ->
                        resolved.map(Sockets::address)
                                .compose(client::connect)
                                .onComplete(
                                        this::greet,
                                        failure ->
                                                lost("cannot connect: " + failure.getMessage())));
    }

    /** Tries again at once, where it waited to do so later. */
    void retry() {
        if (state == State.WAITING) {
            open();
        }
    }

    /** Writes what waits, then closes permanently. */
    Future<Void> close() {
        NetSocketInternal open = socket;
        outbox.writeAll();
        end();
        return open == null ? Future.succeededFuture() : open.close();
    }

    /** Closes permanently, and loses whatever has not arrived. */
    Future<Void> abort() {
        NetSocketInternal open = socket;
        end();
        if (open != null) {
            Sockets.reset(open);
        }
        return Future.succeededFuture();
    }

    private void end() {
        outbox.clear();
        if (state == State.READY) {
            parts.counters().outgoing.decrementAndGet();
        }
        cancelTimer();
        state = State.CLOSED;
        socket = null;
    }

    private void greet(NetSocket connected) {
        NetSocketInternal opened = (NetSocketInternal) connected;
        if (state != State.CONNECTING) {
            var _ = opened.close();
            return;
        }
        socket = opened;
        state = State.GREETING;
        reader = new FrameReader();
        opened.exceptionHandler(failure -> failed(opened, failure));
        opened.closeHandler(_ -> closed(opened));
        opened.handler(chunk -> received(opened, chunk));
        Duration timeout = parts.limits().handshake();
        timer =
                loop.schedule(
                        timeout.toNanos(), () -> lost("the handshake took longer than " + timeout));
        parts.guard().calling(opened);
        var _ = opened.write(parts.handshake().hello(loop.index()));
    }

    private void failed(NetSocketInternal which, Throwable failure) {
        String distrust = PeerAuthenticator.distrust(failure);
        if (distrust != null && which.equals(socket)) {
            distrust(distrust);
        } else {
            LOG.debug("connection to {}", peer.id(), failure);
        }
    }

    private void distrust(String why) {
        lost(why, new Handshake.RefusedByPeer(RejectionReason.UNTRUSTED, why));
    }

    private void received(NetSocketInternal from, Buffer chunk) {
        if (!from.equals(socket)) {
            return;
        }
        heartbeat.heard();
        parts.counters().bytesIn.add(chunk.length());
        try {
            reader.read(chunk, (bytes, at, length) -> take(from, bytes, at, length));
        } catch (MalformedException malformed) {
            parts.counters().malformedFrames.increment();
            lost("sent an invalid handshake: " + malformed.getMessage());
        }
    }

    /**
     * Takes the answer to the handshake. What follows it are heartbeats, and whatever a later
     * version may say.
     */
    private boolean take(NetSocketInternal from, byte[] bytes, int at, int length)
            throws MalformedException {
        if (state == State.GREETING && !PeerAuthenticator.vouchesFor(from, peer.id())) {
            distrust("its certificate does not name " + peer.id());
        } else if (state == State.GREETING) {
            switch (parts.handshake().answer(peer.id(), bytes, at, length)) {
                case Handshake.Accepted accepted -> {
                    if (isElsewhere(accepted.greeting()) && drawsLeft > 0) {
                        drawAgain(from);
                    } else {
                        ready(from, accepted.greeting());
                    }
                }
                case Handshake.Asked _ -> throw new MalformedException("a question");
                case Handshake.Refused rejected -> {
                    parts.counters().rejected(rejected.reason());
                    lost("refused: " + rejected.detail());
                }
                case Handshake.RefusedByPeer rejected -> {
                    parts.counters().rejectedByPeer(rejected.reason());
                    rejectedByPeer(rejected);
                }
            }
        }
        return state == State.READY;
    }

    /*
     * A former member stays one, so to knock again by itself would only make noise. Should the peer
     * have been wrong, it will connect to this node, and that sign of life makes it try again.
     */
    private void rejectedByPeer(Handshake.RefusedByPeer rejected) {
        lost("it rejects this node: " + rejected.detail(), rejected);
        if (rejected.reason() == RejectionReason.FORMER_MEMBER) {
            cancelTimer();
        }
    }

    /*
     * Nodes with equally many shards have a partition in shards of one number. A connection that
     * comes to the same loop on both sides spares each message a change of threads; which loop
     * accepts it is the peer's lot, so it is drawn again.
     */
    private boolean isElsewhere(Greeting greeting) {
        return loop.index() % greeting.loops() != greeting.loop();
    }

    private void drawAgain(NetSocketInternal opened) {
        drawsLeft--;
        cancelTimer();
        socket = null;
        state = State.CONNECTING;
        var _ = opened.close();
        timer = loop.schedule(loop.environment().random().nextLong(DRAW_PAUSE_NANOS), this::dial);
    }

    private void ready(NetSocketInternal opened, Greeting greeting) {
        cancelTimer();
        state = State.READY;
        drawsLeft = MAX_DRAWS;
        failures = 0;
        lastTrouble = "";
        parts.counters().outgoing.incrementAndGet();
        outbox.open(opened, greeting.frameBytes());
        heartbeat.start();
        peer.connected(greeting);
    }

    private void closed(NetSocketInternal which) {
        if (which.equals(socket)) {
            lost("the connection was closed");
        }
    }

    private void lost(String trouble) {
        lost(trouble, null);
    }

    private void lost(String trouble, Handshake.@Nullable RefusedByPeer rejection) {
        if (state == State.CLOSED) {
            return;
        }
        drawsLeft = MAX_DRAWS;
        NetSocketInternal broken = socket;
        boolean wasReady = state == State.READY;
        cancelTimer();
        socket = null;
        state = State.WAITING;
        outbox.clear();
        if (broken != null) {
            var _ = broken.close();
        }
        if (wasReady) {
            parts.counters().outgoing.decrementAndGet();
            peer.lost();
        } else {
            peer.failed(tried, rejection);
        }
        // The same trouble at each retry is worth one line, not one a second.
        if (!trouble.equals(lastTrouble)) {
            LOG.info("{} at {}: {}", peer.id(), tried, trouble);
            lastTrouble = trouble;
        }
        timer = loop.schedule(backoff.nanos(failures++, loop.environment().random()), this::retry);
    }

    private void cancelTimer() {
        heartbeat.stop();
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
