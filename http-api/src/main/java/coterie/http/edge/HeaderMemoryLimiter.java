package coterie.http.edge;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMessageDecoderResult;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.LastHttpContent;
import io.vertx.core.MultiMap;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that one connection's request headers use. It counts incomplete headers, and
 * the headers of queued and running requests. The first two kinds have not reached a route yet, so
 * they are counted before and after the decoder. Confined to the connection's event loop.
 */
final class HeaderMemoryLimiter extends ChannelInboundHandlerAdapter {

    /** About what a decoded request and each of its headers take beside their text. */
    private static final int REQUEST_BYTES = 768;

    private static final int HEADER_BYTES = 128;

    /** An unfinished head may be all short lines, each of which is a header in memory already. */
    private static final int UNFINISHED_FACTOR = 32;

    /** A decoder's buffer doubles as it fills. */
    private static final int BUFFER_FACTOR = 2;

    /** So much is not counted, so that an ordinary request never meets the limit here. */
    private static final int FREE_BYTES = 4_096;

    /** The most that framing takes around a chunk, or between two requests. */
    private static final int FRAMING_BYTES = 12;

    private final Channel channel;
    private final Quota allowance;
    private final Duration slowTimeout;
    private final Runnable cutOff;
    private long framedBytes;
    private long undecodedBytes;
    private long decodedBytes;
    private long countedBytes;
    private int unanswered;
    private boolean hasDecoded;
    private boolean isReading;
    private boolean isInBody;
    private boolean isDraining;
    private @Nullable Future<?> timer;

    HeaderMemoryLimiter(Channel channel, Quota allowance, Duration slowTimeout, Runnable cutOff) {
        this.channel = channel;
        this.allowance = allowance;
        this.slowTimeout = slowTimeout;
        this.cutOff = cutOff;
    }

    void attach() {
        ChannelHandlerContext decoder = channel.pipeline().context(HttpRequestDecoder.class);
        if (decoder != null) {
            channel.pipeline()
                    .addBefore(decoder.name(), "undecoded", this)
                    .addAfter(
                            decoder.name(),
                            "decoded",
                            new ChannelInboundHandlerAdapter() {
                                @Override
                                public void channelRead(
                                        ChannelHandlerContext context, Object message) {
                                    decoded(message);
                                    context.fireChannelRead(message);
                                }
                            });
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        // A closed connection is freed only after the loop has read all others, so it is not
        // decoded first.
        if (!isInBody && isOverLimit() && hasManyLines(bytes)) {
            bytes.release();
            cutOff.run();
            return;
        }
        undecodedBytes += bytes.readableBytes();
        isReading = true;
        hasDecoded = false;
        context.fireChannelRead(message);
        isReading = false;
        if (hasDecoded) {
            stopTimer();
        }
        count();
    }

    private void decoded(Object message) {
        hasDecoded = true;
        isInBody = !(message instanceof LastHttpContent);
        if (message instanceof HttpRequest request) {
            // Their size() counts each name once.
            int lines = 0;
            for (var all = request.headers().iteratorCharSequence(); all.hasNext(); all.next()) {
                lines++;
            }
            long text =
                    request.decoderResult() instanceof HttpMessageDecoderResult sizes
                            ? sizes.totalSize() + 2L * (lines + 2)
                            : undecodedBytes;
            undecodedBytes -= text;
            hold(text, lines);
        }
        if (message instanceof HttpContent piece) {
            int bytes = piece.content().readableBytes();
            undecodedBytes = Math.max(0, undecodedBytes - bytes - FRAMING_BYTES);
            decodedBytes += unanswered > 1 ? bytes : 0;
        }
        if (isDraining && !isInBody) {
            answered();
        }
    }

    /** The decoders of TLS and HTTP/2 hold so many more bytes back, or fewer. */
    void heldBelow(long bytes) {
        framedBytes += bytes;
        count();
    }

    /** A request has come over HTTP/2, which has none waiting behind another. */
    void multiplexed(MultiMap headers) {
        List<Map.Entry<String, String>> lines = headers.entries();
        hold(
                lines.stream()
                        .mapToLong(line -> (long) line.getKey().length() + line.getValue().length())
                        .sum(),
                lines.size());
        count();
    }

    private void hold(long text, int lines) {
        unanswered++;
        decodedBytes += REQUEST_BYTES + text + (long) HEADER_BYTES * lines;
    }

    /** Each request gives back the average, which comes to the same in the end. */
    void answered() {
        // A rejected request stays in memory while the rest of its body is dropped.
        isDraining = isInBody && unanswered == 1;
        if (unanswered > 0 && !isDraining) {
            decodedBytes -= decodedBytes / unanswered--;
            count();
        }
    }

    /** Brings the allowance and the time-out up to date. */
    void count() {
        if (isReading) {
            return;
        }
        long unfinished =
                (long) UNFINISHED_FACTOR * Math.clamp(undecodedBytes, 0, HttpEdge.MAX_HEADER_BYTES)
                        + BUFFER_FACTOR * framedBytes;
        long more =
                (channel.isOpen() ? Math.max(0, unfinished + decodedBytes - FREE_BYTES) : 0)
                        - countedBytes;
        if (more > 0 && isOverLimit()) {
            cutOff.run();
            return;
        }
        if (more != 0) {
            allowance.take(more);
            countedBytes += more;
        }
        if (unfinished == 0 || unanswered > 0 || !channel.isOpen()) {
            stopTimer();
        } else if (timer == null) {
            timer =
                    channel.eventLoop()
                            .schedule(cutOff, slowTimeout.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /** Whoever alone is over the limit goes on, or a small limit would let no long head through. */
    private boolean isOverLimit() {
        return allowance.used() > countedBytes && allowance.tryTake(0) != null;
    }

    private static boolean hasManyLines(ByteBuf bytes) {
        return bytes.toString(ISO_8859_1).lines().count() > FREE_BYTES / HEADER_BYTES;
    }

    private void stopTimer() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }
}
