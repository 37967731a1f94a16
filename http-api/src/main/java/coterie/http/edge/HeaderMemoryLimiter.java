package coterie.http.edge;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import coterie.storage.memory.Quota;
import coterie.vertx.VertxInternals;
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
 * the headers of queued and running requests. Incomplete and queued requests have not reached a
 * route yet, so handlers before and after Netty's HTTP decoder do the counting. Confined to the
 * connection's event loop.
 */
final class HeaderMemoryLimiter extends ChannelInboundHandlerAdapter {

    /**
     * The approximate memory of a decoded request, and of each header, in addition to their text.
     */
    private static final int REQUEST_OVERHEAD_BYTES = 768;

    private static final int HEADER_OVERHEAD_BYTES = 128;

    /**
     * The estimated memory per byte of incomplete headers. They may consist of many short lines,
     * each of which is already an object in memory.
     */
    private static final int MEMORY_PER_INCOMPLETE_HEADER_BYTE = 32;

    /** The estimated memory per buffered byte, because a decoder's buffer doubles as it fills. */
    private static final int MEMORY_PER_BUFFERED_BYTE = 2;

    /**
     * This many bytes per connection do not count against the quota, so that a normal request is
     * never rejected.
     */
    private static final int QUOTA_EXEMPT_BYTES = 4_096;

    /** The maximum size of the framing around a chunk, or between two requests. */
    private static final int FRAMING_BYTES = 12;

    /** A larger line buffer of the decoder is freed after each read. */
    private static final int MAX_KEPT_LINE_BYTES = 2_048;

    private final Channel channel;
    private final Quota quota;
    private final Quota pool;
    private final Duration slowTimeout;
    private final Runnable forceClose;
    private long partialFrameBytes;
    private long undecodedBytes;
    private long decodedBytes;
    private long countedBytes;
    private int pendingRequests;
    private boolean hasDecoded;
    private boolean isReading;
    private boolean isInBody;
    private boolean isDraining;
    private @Nullable Future<?> timer;
    private @Nullable ByteBuf lineBuffer;

    /**
     * @param pool also counts the headers, but does not limit them
     */
    HeaderMemoryLimiter(
            Channel channel, Quota quota, Quota pool, Duration slowTimeout, Runnable forceClose) {
        this.channel = channel;
        this.quota = quota;
        this.pool = pool;
        this.slowTimeout = slowTimeout;
        this.forceClose = forceClose;
    }

    long bytesPerRequest() {
        return decodedBytes / Math.max(1, pendingRequests);
    }

    void attach() {
        ChannelHandlerContext decoder = channel.pipeline().context(HttpRequestDecoder.class);
        if (decoder != null) {
            lineBuffer = VertxInternals.lineBuffer((HttpRequestDecoder) decoder.handler());
            channel.pipeline()
                    .addBefore(decoder.name(), "undecoded", this)
                    .addAfter(
                            decoder.name(),
                            "decoded",
                            new ChannelInboundHandlerAdapter() {
                                @Override
                                public void channelRead(
                                        ChannelHandlerContext context, Object message) {
                                    onDecoded(message);
                                    context.fireChannelRead(message);
                                }
                            });
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        // Closes before decoding, because a closed connection's memory is freed only after the
        // event loop has read all other connections.
        if (!isInBody && isOverLimit() && hasManyLines(bytes)) {
            bytes.release();
            forceClose.run();
            return;
        }
        undecodedBytes += bytes.readableBytes();
        isReading = true;
        hasDecoded = false;
        context.fireChannelRead(message);
        isReading = false;
        shrinkLineBuffer();
        if (hasDecoded) {
            stopTimer();
        }
        updateUsage();
    }

    /**
     * The decoder copies each line into a buffer that only grows, so an idle connection would keep
     * up to 32 KiB after one long header. The buffer is unused between reads.
     */
    private void shrinkLineBuffer() {
        if (lineBuffer != null
                && lineBuffer.capacity() > MAX_KEPT_LINE_BYTES
                && lineBuffer.refCnt() > 0) {
            lineBuffer.clear().capacity(HttpRequestDecoder.DEFAULT_INITIAL_BUFFER_SIZE);
        }
    }

    private void onDecoded(Object message) {
        hasDecoded = true;
        isInBody = !(message instanceof LastHttpContent);
        if (message instanceof HttpRequest request) {
            // HttpHeaders.size() would count a repeated name only once.
            int lines = 0;
            for (var headers = request.headers().iteratorCharSequence();
                    headers.hasNext();
                    headers.next()) {
                lines++;
            }
            long textBytes =
                    request.decoderResult() instanceof HttpMessageDecoderResult sizes
                            ? sizes.totalSize() + 2L * (lines + 2)
                            : undecodedBytes;
            undecodedBytes -= textBytes;
            addRequest(textBytes, lines);
        }
        if (message instanceof HttpContent chunk) {
            int bytes = chunk.content().readableBytes();
            undecodedBytes = Math.max(0, undecodedBytes - bytes - FRAMING_BYTES);
            decodedBytes += pendingRequests > 1 ? bytes : 0;
        }
        if (isDraining && !isInBody) {
            onResponded();
        }
    }

    /**
     * Records a positive or negative change in the bytes that the TLS and HTTP/2 decoders buffer.
     */
    void addPartialFrameBytes(long bytes) {
        partialFrameBytes += bytes;
        updateUsage();
    }

    /**
     * Counts the headers of an HTTP/2 request. Such requests are never queued behind each other.
     */
    void onHttp2Request(MultiMap headers) {
        List<Map.Entry<String, String>> lines = headers.entries();
        addRequest(
                lines.stream()
                        .mapToLong(line -> (long) line.getKey().length() + line.getValue().length())
                        .sum(),
                lines.size());
        updateUsage();
    }

    private void addRequest(long textBytes, int lines) {
        pendingRequests++;
        decodedBytes += REQUEST_OVERHEAD_BYTES + textBytes + (long) HEADER_OVERHEAD_BYTES * lines;
    }

    /**
     * Sizes are not tracked per request, so this releases the average. The total reaches zero with
     * the last response.
     */
    void onResponded() {
        // A rejected request stays in memory while the rest of its body is dropped.
        isDraining = isInBody && pendingRequests == 1;
        if (pendingRequests > 0 && !isDraining) {
            decodedBytes -= decodedBytes / pendingRequests--;
            updateUsage();
        }
    }

    /** Updates the quota and the timeout for incomplete headers. */
    void updateUsage() {
        if (isReading) {
            return;
        }
        long incompleteBytes =
                (long) MEMORY_PER_INCOMPLETE_HEADER_BYTE
                                * Math.clamp(undecodedBytes, 0, HttpEdge.MAX_HEADER_BYTES)
                        + MEMORY_PER_BUFFERED_BYTE * partialFrameBytes;
        long deltaBytes =
                (channel.isOpen()
                                ? Math.max(0, incompleteBytes + decodedBytes - QUOTA_EXEMPT_BYTES)
                                : 0)
                        - countedBytes;
        if (deltaBytes > 0 && isOverLimit()) {
            forceClose.run();
            return;
        }
        if (deltaBytes != 0) {
            quota.forceAcquire(deltaBytes);
            countedBytes += deltaBytes;
            pool.forceAcquire(deltaBytes);
        }
        if (incompleteBytes == 0 || pendingRequests > 0 || !channel.isOpen()) {
            stopTimer();
        } else if (timer == null) {
            timer =
                    channel.eventLoop()
                            .schedule(forceClose, slowTimeout.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /**
     * A connection that is the quota's only user may exceed it. Otherwise a small limit would block
     * all large headers. Acquiring 0 bytes only checks whether the quota is exceeded.
     */
    private boolean isOverLimit() {
        return quota.used() > countedBytes && quota.acquire(0) != null;
    }

    private static boolean hasManyLines(ByteBuf bytes) {
        return bytes.toString(ISO_8859_1).lines().count()
                > QUOTA_EXEMPT_BYTES / HEADER_OVERHEAD_BYTES;
    }

    private void stopTimer() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }
}
