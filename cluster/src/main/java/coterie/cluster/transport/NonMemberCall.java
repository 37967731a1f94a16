package coterie.cluster.transport;

import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.status.RejectionReason;
import coterie.storage.binary.MalformedException;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A single request to a member from a non-member, such as a joining node, on a connection of its
 * own. It never retries: a request may have taken effect without a response, and only the caller
 * knows what that implies. Used on one event loop of its own.
 */
public final class NonMemberCall {

    private final HostPort address;
    private final Duration timeout;
    private final PeerAuthenticator authenticator;
    private final NetClient client;
    private final Promise<byte[]> result = Promise.promise();
    private final FrameReader reader = new FrameReader();

    private NonMemberCall(
            Vertx vertx, PeerAuthenticator authenticator, HostPort address, Duration timeout) {
        this.authenticator = authenticator;
        this.address = address;
        this.timeout = timeout;
        this.client =
                vertx.createNetClient(
                        new NetClientOptions()
                                .setTcpNoDelay(true)
                                .setConnectTimeout(Math.toIntExact(timeout.toMillis())));
        reader.setLimit(NonMemberFrame.MAX_RESPONSE_FRAME_BYTES);
    }

    /**
     * The request got no response. The message names the address and the cause, for an operator.
     */
    public static final class Failure extends Exception {

        private static final long serialVersionUID = 1L;

        private final @Nullable RejectionReason rejection;

        private Failure(String message, @Nullable RejectionReason rejection) {
            super(message);
            this.rejection = rejection;
        }

        /**
         * Why the member rejected the request, or null if it was unreachable, timed out or sent an
         * invalid response. {@link RejectionReason#OVERLOADED} guarantees that the request was not
         * processed.
         */
        public @Nullable RejectionReason rejection() {
            return rejection;
        }
    }

    /**
     * Sends the request. May be called from any thread; the future completes on an event loop.
     *
     * @param address the peer address of a member
     * @param request at most {@link NonMemberListener#MAX_REQUEST_BYTES}
     * @param timeout the timeout of the entire call, at least 1 ms
     * @return the response; fails with a {@link Failure}
     * @throws IllegalArgumentException if the request is too long, or the timeout too short
     */
    public static Future<byte[]> send(
            Vertx vertx,
            PeerAuthenticator authenticator,
            HostPort address,
            byte[] request,
            Duration timeout) {
        if (request.length > NonMemberFrame.MAX_REQUEST_BYTES) {
            throw new IllegalArgumentException(
                    "request too large: "
                            + request.length
                            + " bytes; "
                            + NonMemberFrame.MAX_REQUEST_BYTES
                            + " are allowed");
        }
        if (timeout.toMillis() < 1) {
            throw new IllegalArgumentException("timeout must be at least 1 ms: " + timeout);
        }
        NonMemberCall call = new NonMemberCall(vertx, authenticator, address, timeout);
        Context context = VertxInternals.newContext(vertx);
        Buffer frame = NonMemberFrame.encodeRequest(request);
        context.runOnContext(_ -> call.connect(vertx, frame));
        return call.result.future();
    }

    private void connect(Vertx vertx, Buffer request) {
        long timer =
                vertx.setTimer(
                        timeout.toMillis(),
                        _ -> fail("did not respond within " + timeout.toMillis() + " ms"));
        result.future()
                .onComplete(_ -> {
                    vertx.cancelTimer(timer);
                    var _ = client.close();
                });
        NameLookup.SYSTEM
                .resolve(address, vertx.getOrCreateContext())
                .map(Sockets::address)
                .compose(client::connect)
                .onComplete(
                        socket -> onConnected(socket, request),
                        failure -> fail("cannot be reached: " + failure.getMessage()));
    }

    private void onConnected(NetSocket socket, Buffer request) {
        if (result.future().isComplete()) {
            var _ = socket.close();
            return;
        }
        socket.exceptionHandler(failure ->
                fail(
                        "closed the connection: "
                                + Objects.requireNonNullElse(
                                        PeerAuthenticator.authenticationError(failure),
                                        failure.toString())));
        socket.closeHandler(_ -> fail("closed the connection without a response"));
        socket.handler(this::onBytes);
        authenticator.secureOutgoing(socket);
        var _ = socket.write(request);
    }

    private void onBytes(Buffer chunk) {
        if (result.future().isComplete()) {
            return;
        }
        try {
            reader.read(chunk, this::onFrame);
        } catch (MalformedException malformed) {
            fail("did not respond like a Coterie node: " + malformed.getMessage());
        }
    }

    private boolean onFrame(byte[] bytes, int offset, int length) throws MalformedException {
        NonMemberFrame.Reply reply = NonMemberFrame.readReply(bytes, offset, length);
        if (reply.rejection() != null) {
            RejectionReason reason = reply.rejection().reason();
            fail(reason, "rejected the request (" + reason + "): " + reply.rejection().detail());
        } else if (reply.response() != null) {
            result.tryComplete(reply.response().getBytes());
        }
        return false;
    }

    private void fail(String problem) {
        fail(null, problem);
    }

    private void fail(@Nullable RejectionReason rejection, String problem) {
        result.tryFail(new Failure(address + " " + problem, rejection));
    }
}
