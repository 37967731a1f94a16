package coterie.http.edge;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Counts the bytes of an incomplete TLS record or HTTP/2 frame that the next decoder has buffered,
 * and reports them to {@code HeaderMemoryLimiter}. Confined to the connection's event loop.
 */
abstract sealed class PartialFrameCounter extends ChannelInboundHandlerAdapter {

    /** In both protocols, this many bytes contain a frame's length and type. */
    private static final int HEADER_BYTES = 5;

    private final LongConsumer onBufferedDelta;
    private long header;
    private int headerBytesSeen;
    private int bodyBytesLeft;
    private long frameBytes;
    private long retainedBytes;

    /**
     * @param onBufferedDelta receives each positive or negative change in the number of buffered
     *     bytes
     * @param prefaceBytes the number of bytes before the first frame
     */
    private PartialFrameCounter(LongConsumer onBufferedDelta, int prefaceBytes) {
        this.onBufferedDelta = onBufferedDelta;
        this.bodyBytesLeft = prefaceBytes;
        this.headerBytesSeen = prefaceBytes == 0 ? 0 : HEADER_BYTES;
    }

    /**
     * Installs counters before and after the TLS handler, if there is one. Must be called before
     * anything is read.
     */
    static void attach(Channel channel, LongConsumer onBufferedDelta) {
        ChannelHandlerContext context = channel.pipeline().context(SslHandler.class);
        if (context != null) {
            SslHandler tls = (SslHandler) context.handler();
            BooleanSupplier isHttp2 =
                    () -> ApplicationProtocolNames.HTTP_2.equals(tls.applicationProtocol());
            channel.pipeline()
                    .addBefore(
                            context.name(),
                            "records",
                            new TlsRecordCounter(onBufferedDelta, tls.handshakeFuture()))
                    .addAfter(
                            context.name(),
                            "frames",
                            new Http2FrameCounter(onBufferedDelta, isHttp2));
        }
    }

    /** How many bytes follow the header. */
    abstract int bodyBytes(long header);

    /** Whether the message continues in the next frame, so that the decoder retains this frame. */
    abstract boolean isContinued(long header);

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        long bufferedBefore = retainedBytes + frameBytes;
        scanFrames(bytes);
        long deltaBytes = retainedBytes + frameBytes - bufferedBefore;
        if (deltaBytes != 0) {
            onBufferedDelta.accept(deltaBytes);
        }
        if (context.channel().isOpen()) {
            context.fireChannelRead(message);
        } else {
            bytes.release();
        }
    }

    private void scanFrames(ByteBuf bytes) {
        for (int index = bytes.readerIndex(); index < bytes.writerIndex(); ) {
            int step = 1;
            if (headerBytesSeen < HEADER_BYTES) {
                header = (header << Byte.SIZE) | bytes.getUnsignedByte(index);
                bodyBytesLeft = ++headerBytesSeen == HEADER_BYTES ? bodyBytes(header) : 0;
            } else {
                step = Math.min(bodyBytesLeft, bytes.writerIndex() - index);
                bodyBytesLeft -= step;
            }
            index += step;
            frameBytes += step;
            if (headerBytesSeen == HEADER_BYTES && bodyBytesLeft == 0) {
                retainedBytes = isContinued(header) ? retainedBytes + frameBytes : 0;
                frameBytes = 0;
                header = 0;
                headerBytesSeen = 0;
            }
        }
    }

    /** Stops counting the retained frames. */
    final void release() {
        onBufferedDelta.accept(-retainedBytes);
        retainedBytes = 0;
    }

    /** Counts TLS records. A record header has a type, a version and a length (RFC 8446, §5.1). */
    static final class TlsRecordCounter extends PartialFrameCounter {

        private final Future<?> handshake;

        TlsRecordCounter(LongConsumer onBufferedDelta, Future<?> handshake) {
            super(onBufferedDelta, 0);
            this.handshake = handshake;
            var _ = handshake.addListener(_ -> release());
        }

        @Override
        int bodyBytes(long header) {
            return (int) (header & 0xFFFF);
        }

        /** A handshake message may span many records. */
        @Override
        boolean isContinued(long header) {
            return !handshake.isDone();
        }
    }

    /**
     * Counts HTTP/2 frames. A frame header has a length, a type, flags and a stream id (RFC 9113,
     * §4.1). The stream id is treated as part of the body here.
     */
    static final class Http2FrameCounter extends PartialFrameCounter {

        private static final int PREFACE_BYTES = 24;
        private static final int HEADERS = 1;
        private static final int CONTINUATION = 9;
        private static final int END_HEADERS = 4;

        private final BooleanSupplier isHttp2;

        Http2FrameCounter(LongConsumer onBufferedDelta, BooleanSupplier isHttp2) {
            super(onBufferedDelta, PREFACE_BYTES);
            this.isHttp2 = isHttp2;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (isHttp2.getAsBoolean()) {
                super.channelRead(context, message);
            } else {
                context.pipeline().remove(this);
                context.fireChannelRead(message);
            }
        }

        @Override
        int bodyBytes(long header) {
            return (int) (header >>> 16) + Integer.BYTES;
        }

        @Override
        boolean isContinued(long header) {
            long type = (header >>> 8) & 0xFF;
            return (type == HEADERS || type == CONTINUATION) && (header & END_HEADERS) == 0;
        }
    }
}
