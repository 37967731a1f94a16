package coterie.http.edge;

import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.vertx.VertxInternals;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.vertx.core.Context;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import org.jspecify.annotations.Nullable;

/**
 * Validates the framing of a request body, and cleans up the connection or stream if the body is
 * not read.
 */
public final class BodyFraming {

    /**
     * How long the rest of a rejected body is read and discarded, so that the client can read the
     * error.
     */
    private static final long MAX_DRAIN_MILLIS = 10_000;

    /** How many bytes of a rejected body are read and dropped. */
    private static final long MAX_DRAIN_BYTES = 256L << 20;

    private final HttpServerRequest request;
    private final Context context;
    private boolean continueSent;
    private long drainedBytes;

    BodyFraming(HttpServerRequest request, Context context) {
        this.request = request;
        this.context = context;
    }

    /** Whether other requests share the connection at the same time. */
    boolean isMultiplexed() {
        return request.version() == HttpVersion.HTTP_2;
    }

    /**
     * @throws RequestRejectedException if a proxy could disagree about where the body ends (RFC
     *     9112, §6.3), or the Expect header is unsupported (RFC 9110, §10.1.1)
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

    /** Sends {@code 100 Continue} if the client waits for it. */
    void sendContinue() {
        if (expectsContinue() && !continueSent) {
            continueSent = true;
            request.response().writeContinue();
        }
    }

    private boolean expectsContinue() {
        return "100-continue".equalsIgnoreCase(expectation());
    }

    /**
     * Ignores Expect in HTTP/1.0, whose clients would mistake {@code 100} for the final response.
     */
    private @Nullable String expectation() {
        return request.version() == HttpVersion.HTTP_1_0
                ? null
                : request.getHeader(HttpHeaders.EXPECT);
    }

    /**
     * Adds {@code Connection: close} to the response, except in HTTP/2, which forbids that header.
     */
    public void setConnectionClose() {
        if (!isMultiplexed()) {
            request.response().headers().set(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
        }
    }

    /** Closes the connection or, in HTTP/2, resets this request's stream. */
    void disconnect() {
        var _ = isMultiplexed() ? request.response().reset() : request.connection().close();
    }

    /**
     * Sends a rejection. If the request body has not been read completely, drains it or
     * disconnects.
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
     * Discards the rest of the body. Closing while the client still sends would reset the
     * connection, and the client would lose the response.
     */
    private void drain(boolean closeAfterwards) {
        long timer = context.owner().setTimer(MAX_DRAIN_MILLIS, _ -> disconnect());
        ChannelFuture closed = VertxInternals.channel(request.connection()).closeFuture();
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
