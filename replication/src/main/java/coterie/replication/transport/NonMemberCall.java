package coterie.replication.transport;

import coterie.replication.membership.metadata.HostPort;
import coterie.storage.binary.MalformedException;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.VertxInternal;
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
    private final PeerAuthenticator guard;
    private final NetClient client;
    private final Promise<byte[]> end = Promise.promise();
    private final FrameReader reader = new FrameReader();

    private NonMemberCall(
            Vertx vertx, PeerAuthenticator guard, HostPort address, Duration timeout) {
        this.guard = guard;
        this.address = address;
        this.timeout = timeout;
        this.client =
                vertx.createNetClient(
                        new NetClientOptions()
                                .setTcpNoDelay(true)
                                .setConnectTimeout(Math.toIntExact(timeout.toMillis())));
        reader.limit(NonMemberFrame.RESPONSE_LIMIT_BYTES);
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
         * Why the other side rejected to answer; null where it did not say so, but could not be
         * reached, was silent, or answered nonsense. Of {@link RejectionReason#OVERLOADED} it is
         * sure that nobody heard the request.
         */
        public @Nullable RejectionReason rejection() {
            return rejection;
        }
    }

    /**
     * Asks. From any thread; the future ends on an event loop.
     *
     * @param address the peer address of a member
     * @param request at most {@link NonMemberListener#MAX_REQUEST_BYTES}
     * @param timeout how long all of it may take, from 1 ms on
     * @return the answer; fails with a {@link Failure}
     * @throws IllegalArgumentException where the request is too long, or the time too short
     */
    public static Future<byte[]> ask(
            Vertx vertx,
            PeerAuthenticator guard,
            HostPort address,
            byte[] request,
            Duration timeout) {
        if (request.length > NonMemberFrame.MAX_BYTES) {
            throw new IllegalArgumentException(
                    "a question of "
                            + request.length
                            + " bytes; "
                            + NonMemberFrame.MAX_BYTES
                            + " are allowed");
        }
        if (timeout.toMillis() < 1) {
            throw new IllegalArgumentException("a time-out of " + timeout);
        }
        NonMemberCall call = new NonMemberCall(vertx, guard, address, timeout);
        Context context = ((VertxInternal) vertx).createEventLoopContext();
        Buffer asked = NonMemberFrame.ask(request);
        context.runOnContext(_ -> call.begin(vertx, asked));
        return call.end.future();
    }

    private void begin(Vertx vertx, Buffer request) {
        long timer =
                vertx.setTimer(
                        timeout.toMillis(),
                        _ -> fail("did not respond within " + timeout.toMillis() + " ms"));
        end.future()
                .onComplete(_ -> {
                    vertx.cancelTimer(timer);
                    var _ = client.close();
                });
        NameLookup.SYSTEM
                .resolve(address, vertx.getOrCreateContext())
                .map(Sockets::address)
                .compose(client::connect)
                .onComplete(
                        connected -> ask(connected, request),
                        failure -> fail("cannot be reached: " + failure.getMessage()));
    }

    private void ask(NetSocket connected, Buffer request) {
        if (end.future().isComplete()) {
            var _ = connected.close();
            return;
        }
        connected.exceptionHandler(failure ->
                fail(
                        "closed the connection: "
                                + Objects.requireNonNullElse(
                                        PeerAuthenticator.distrust(failure), failure.toString())));
        connected.closeHandler(_ -> fail("closed the connection without a response"));
        connected.handler(this::received);
        guard.calling(connected);
        var _ = connected.write(request);
    }

    private void received(Buffer chunk) {
        if (end.future().isComplete()) {
            return;
        }
        try {
            reader.read(chunk, this::take);
        } catch (MalformedException malformed) {
            fail("did not respond like a Coterie node: " + malformed.getMessage());
        }
    }

    private boolean take(byte[] bytes, int at, int length) throws MalformedException {
        NonMemberFrame.Reply reply = NonMemberFrame.readReply(bytes, at, length);
        if (reply.rejection() != null) {
            RejectionReason reason = reply.rejection().reason();
            fail(reason, "rejected the request (" + reason + "): " + reply.rejection().detail());
        } else if (reply.answer() != null) {
            end.tryComplete(reply.answer().getBytes());
        }
        return false;
    }

    private void fail(String trouble) {
        fail(null, trouble);
    }

    private void fail(@Nullable RejectionReason rejection, String trouble) {
        end.tryFail(new Failure(address + " " + trouble, rejection));
    }
}
