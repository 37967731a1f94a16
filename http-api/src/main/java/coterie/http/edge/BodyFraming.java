package coterie.http.edge;

import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.net.impl.ConnectionBase;
import org.jspecify.annotations.Nullable;

/**
 * Validates the framing of a request body, and cleans up the connection or stream if the body is
 * not read.
 */
public final class BodyFraming {

    /**
     * How long the rest of a rejected body is read and dropped, so that its sender can read why.
     */
    private static final long MAX_DRAIN_MILLIS = 10_000;

    /** How many bytes of a rejected body are read and dropped. */
    private static final long MAX_DRAIN_BYTES = 256L << 20;

    private final HttpServerRequest request;
    private final ContextInternal context;
    private boolean continueSent;
    private long drainedBytes;

    BodyFraming(HttpServerRequest request, ContextInternal context) {
        this.request = request;
        this.context = context;
    }

    /** Whether other requests share the connection at the same time. */
    boolean isMultiplexed() {
        return request.version() == HttpVersion.HTTP_2;
    }

    /**
     * @throws RequestRejectedException where a proxy might see the body end elsewhere (RFC 9112,
     *     §6.3), or the client expects what is unknown here (RFC 9110, §10.1.1)
     */
    void check(ClientConnection client) {
        if (request.headers().contains(HttpHeaders.TRANSFER_ENCODING)) {
            String codings =
                    String.join(", ", request.headers().getAll(HttpHeaders.TRANSFER_ENCODING));
            if (!codings.equalsIgnoreCase("chunked")) {
                setConnectionClose();
                Problem problem =
                        Problem.badRequest(
                                "Transfer-Encoding is '" + codings + "', but must be chunked");
                client.rejectAndClose(problem);
                throw new RequestRejectedException(problem);
            }
        }
        String expectation = expectation();
        if (expectation != null && !expectsContinue()) {
            throw new RequestRejectedException(
                    Problem.of(
                            ProblemCode.EXPECTATION_FAILED,
                            "Expect is '" + expectation + "', but must be 100-continue"));
        }
    }

    /** Asks the client to send the body that it holds back. */
    void sendContinue() {
        if (expectsContinue() && !continueSent) {
            continueSent = true;
            request.response().writeContinue();
        }
    }

    private boolean expectsContinue() {
        return "100-continue".equalsIgnoreCase(expectation());
    }

    /** HTTP/1.0 knows of no expectations, and its clients take {@code 100} for the answer. */
    private @Nullable String expectation() {
        return request.version() == HttpVersion.HTTP_1_0
                ? null
                : request.getHeader(HttpHeaders.EXPECT);
    }

    /** Has the answer say that the connection ends with it. HTTP/2 forbids that header. */
    public void setConnectionClose() {
        if (!isMultiplexed()) {
            request.response().headers().set(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
        }
    }

    /** Ends the connection, or this request's stream of it. */
    void disconnect() {
        var _ = isMultiplexed() ? request.response().reset() : request.connection().close();
    }

    /**
     * Has a rejection sent, and keeps order on the connection if the request's body is still on its
     * way.
     */
    void reject(boolean isTooLarge, Runnable respond) {
        boolean bodyPending = !request.isEnded() && declaresBody();
        boolean awaitsContinue = bodyPending && expectsContinue() && !continueSent;
        if (awaitsContinue || (bodyPending && isTooLarge)) {
            setConnectionClose();
        }
        respond.run();
        if (awaitsContinue) {
            context.owner().setTimer(1, _ -> disconnect());
        } else if (bodyPending) {
            drain(isTooLarge && !isMultiplexed());
        }
    }

    private boolean declaresBody() {
        String length = request.getHeader(HttpHeaders.CONTENT_LENGTH);
        return length != null
                ? !length.equals("0")
                : isMultiplexed() || request.headers().contains(HttpHeaders.TRANSFER_ENCODING);
    }

    /**
     * A connection that were closed on a client that still sends would be reset, and the answer
     * lost with it.
     */
    private void drain(boolean closeAfterwards) {
        long timer = context.owner().setTimer(MAX_DRAIN_MILLIS, _ -> disconnect());
        ChannelFuture closed = ((ConnectionBase) request.connection()).channel().closeFuture();
        ChannelFutureListener cancelTimer = _ -> context.owner().cancelTimer(timer);
        if (!isMultiplexed()) {
            var _ = closed.addListener(cancelTimer);
        }
        request.exceptionHandler(_ -> context.owner().cancelTimer(timer));
        request.handler(chunk -> {
            drainedBytes += chunk.length();
            if (drainedBytes > MAX_DRAIN_BYTES) {
                disconnect();
            }
        });
        request.endHandler(_ -> {
            context.owner().cancelTimer(timer);
            var _ = closed.removeListener(cancelTimer);
            if (closeAfterwards) {
                disconnect();
            }
        });
    }
}
