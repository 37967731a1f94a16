package coterie.replication.transport;

import coterie.replication.membership.metadata.HostPort;
import coterie.replication.shard.Environment.Timer;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.MessageCodec;
import coterie.replication.transport.message.PeerReply;
import coterie.storage.binary.MalformedException;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.net.NetSocketInternal;
import java.time.Duration;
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
final class IncomingConnection {

    private static final Logger LOG = LoggerFactory.getLogger(IncomingConnection.class);

    private static final byte[] HEARTBEAT = {Heartbeat.KIND};

    /** How much of an answer is with the socket at a time. */
    private static final int RESPONSE_CHUNK_BYTES = 256 << 10;

    private enum State {
        SILENT,
        ASKING,
        ANSWERING,
        GREETED,
        CLOSED
    }

    private final ShardLoop loop;
    private final NetSocketInternal socket;
    private final TransportParts parts;
    private final NonMemberRequestCounter requests;
    private final FrameReader reader = new FrameReader();
    private final Heartbeat heartbeat;
    private State state = State.SILENT;
    private @Nullable Timer timer;
    private @Nullable Peer from;
    private @Nullable Greeting greeting;

    IncomingConnection(
            ShardLoop loop,
            NetSocketInternal socket,
            TransportParts parts,
            NonMemberRequestCounter requests) {
        this.loop = loop;
        this.socket = socket;
        this.parts = parts;
        this.requests = requests;
        this.heartbeat =
                new Heartbeat(
                        loop,
                        parts.limits().heartbeat(),
                        () -> write(HandshakeFrame.framed(HEARTBEAT, HEARTBEAT.length)),
                        this::close);
    }

    /** Begins to listen; the task is run once the connection is gone. */
    void open(Consumer<IncomingConnection> whenClosed) {
        Duration timeout = parts.limits().handshake();
        rejectAfter(
                timeout,
                RejectionReason.TIMEOUT,
                "no handshake within " + timeout.toMillis() + " ms");
        parts.guard().listening(socket);
        socket.exceptionHandler(this::failed);
        socket.closeHandler(_ -> {
            end();
            whenClosed.accept(this);
        });
        Sockets.receive(socket, this::received);
    }

    private void failed(Throwable failure) {
        String distrust = PeerAuthenticator.distrust(failure);
        if (distrust != null && state == State.SILENT) {
            reject(RejectionReason.UNTRUSTED, distrust);
        } else {
            LOG.debug("connection from {}", socket.remoteAddress(), failure);
        }
    }

    /** Whether it is not known yet who is there, and why. */
    boolean isSilent() {
        return state == State.SILENT;
    }

    /** Whether it comes from one that is no peer any more, or not at the same address. */
    boolean isRetired() {
        return from != null && from.isRetired();
    }

    /** Turns the peer away before it says anything. */
    void turnAway(String detail) {
        reject(RejectionReason.OVERLOADED, detail);
    }

    /** Closes, from this side. */
    void close() {
        end();
        var _ = socket.close();
    }

    /** Closes as a dying process would. */
    void abort() {
        end();
        Sockets.reset(socket);
    }

    private void end() {
        cancelTimer();
        heartbeat.stop();
        switch (state) {
            case ASKING, ANSWERING -> requests.end();
            case GREETED -> {
                parts.counters().incoming.decrementAndGet();
                Peer peer = from;
                Greeting said = greeting;
                if (peer != null && said != null) {
                    peer.parted(said);
                }
            }
            case SILENT, CLOSED -> {}
        }
        state = State.CLOSED;
    }

    private void received(Buffer chunk) {
        if (state == State.CLOSED) {
            return;
        }
        heartbeat.heard();
        parts.counters().bytesIn.add(chunk.length());
        try {
            reader.read(chunk, this::take);
        } catch (MalformedException malformed) {
            malformed(malformed);
        }
    }

    private void malformed(MalformedException malformed) {
        parts.counters().malformedFrames.increment();
        switch (state) {
            case SILENT ->
                    reject(
                            RejectionReason.MALFORMED,
                            "invalid handshake: " + malformed.getMessage());
            case ASKING ->
                    reject(RejectionReason.MALFORMED, "unexpected data after a join request");
            case ANSWERING, GREETED, CLOSED -> {
                LOG.warn(
                        "{} sent a malformed frame; closing its connection: {}",
                        from == null ? socket.remoteAddress() : from.id(),
                        malformed.getMessage());
                close();
            }
        }
    }

    private boolean take(byte[] bytes, int at, int length) throws MalformedException {
        Peer peer = from;
        if (state == State.SILENT) {
            begin(bytes, at, length);
        } else if (peer == null) {
            throw new MalformedException("a frame after a join request");
        } else if (HandshakeFrame.isOne(bytes, at, length)) {
            throw new MalformedException("a handshake after the handshake");
        } else if (!Heartbeat.is(bytes, at)) {
            parts.counters().framesIn.increment();
            dispatch(peer, MessageCodec.decode(bytes, at, length));
        }
        return state != State.CLOSED;
    }

    private void begin(byte[] bytes, int at, int length) throws MalformedException {
        String objection = parts.guard().objection(socket);
        if (objection != null) {
            reject(RejectionReason.UNTRUSTED, objection);
            return;
        }
        switch (parts.handshake().judge(bytes, at, length)) {
            case Handshake.Accepted(Greeting said, var _)
                    when !PeerAuthenticator.vouchesFor(socket, said.node()) ->
                    reject(
                            RejectionReason.UNTRUSTED,
                            "the peer's certificate does not name " + said.node());
            case Handshake.Refused rejected -> reject(rejected.reason(), rejected.detail());
            case Handshake.Accepted accepted -> {
                Peer peer = parts.peers().get(accepted.greeting().node());
                if (peer == null) {
                    // It went while it was judged; it hears why when it comes again.
                    close();
                } else {
                    greet(peer, accepted);
                }
            }
            case Handshake.Asked asked -> ask(asked);
            case Handshake.RefusedByPeer _ -> close();
        }
    }

    private void greet(Peer peer, Handshake.Accepted accepted) {
        cancelTimer();
        from = peer;
        greeting = accepted.greeting();
        peer.greeted(accepted.greeting());
        peer.mayBeAt(addressOf(accepted.greeting()), true);
        state = State.GREETED;
        parts.counters().incoming.incrementAndGet();
        heartbeat.start();
        reader.limit(parts.limits().frameBytes());
        write(parts.handshake().welcome(accepted, loop.index()));
        peer.signOfLife();
    }

    /** What it says; where it listens everywhere, and names no address, the one it comes from. */
    private HostPort addressOf(Greeting said) {
        HostPort told = said.peerAddress();
        String remote = socket.remoteAddress().hostAddress();
        return told.isEverywhere() && remote != null ? new HostPort(remote, told.port()) : told;
    }

    private void ask(Handshake.Asked asked) {
        NonMemberListener answers = parts.peers().strangers();
        if (answers == null) {
            reject(RejectionReason.NO_ANSWER, "this node does not accept join requests now");
        } else if (!requests.begin()) {
            reject(
                    RejectionReason.OVERLOADED,
                    NonMemberRequestCounter.MOST + " join requests are already pending");
        } else {
            cancelTimer();
            state = State.ASKING;
            Duration timeout = parts.limits().answer();
            rejectAfter(
                    timeout,
                    RejectionReason.NO_ANSWER,
                    "no response within " + timeout.toMillis() + " ms");
            Consumer<byte[]> answer = said -> loop.execute(() -> answer(asked.version(), said));
            String remote = String.valueOf(socket.remoteAddress());
            // As a task of the loop's, so that what the listener throws stops the node.
            loop.execute(() -> answers.asked(asked.request().getBytes(), remote, answer));
        }
    }

    private void answer(ProtocolVersion version, byte[] answer) {
        if (state != State.ASKING) {
            return;
        }
        if (answer.length > NonMemberFrame.MAX_RESPONSE_BYTES) {
            reject(
                    RejectionReason.NO_ANSWER,
                    "the response would have "
                            + answer.length
                            + " bytes, but at most "
                            + NonMemberFrame.MAX_RESPONSE_BYTES
                            + " are allowed");
        } else {
            state = State.ANSWERING;
            writeOn(NonMemberFrame.answer(version, answer), 0);
        }
    }

    /** Writes the frame from there on, piece by piece, and closes. */
    private void writeOn(Buffer frame, int at) {
        if (state != State.ANSWERING) {
            return;
        }
        if (at == frame.length()) {
            close();
            return;
        }
        int next = Math.min(frame.length(), at + RESPONSE_CHUNK_BYTES);
        socket.write(frame.slice(at, next)).onComplete(_ -> writeOn(frame, next), _ -> close());
    }

    private void rejectAfter(Duration timeout, RejectionReason reason, String detail) {
        timer = loop.schedule(timeout.toNanos(), () -> reject(reason, detail));
    }

    private void reject(RejectionReason reason, String detail) {
        parts.counters().rejected(reason);
        parts.refusals().log(String.valueOf(socket.remoteAddress().hostAddress()), reason, detail);
        if (state == State.ANSWERING) {
            // Half of the answer is out, and the rest would wait for ever.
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
            case MessageCodec.Known known -> sender.received(known.message());
            case MessageCodec.UnknownRequest unknown -> {
                parts.counters().unknownMessages.increment();
                Message answer =
                        new PeerReply.Refused(
                                unknown.id(), unknown.epoch(), PeerReply.Reason.UNSUPPORTED);
                if (!loop.send(sender.id(), answer)) {
                    parts.peers().dropped();
                }
            }
            case MessageCodec.UnknownReply _ -> parts.counters().unknownMessages.increment();
        }
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
