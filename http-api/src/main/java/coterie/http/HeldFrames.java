package coterie.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslHandler;

/**
 * Tells {@link HeldHeads} how many bytes the decoder behind it holds back, since the rest of their
 * record or frame is still to come. Used on the connection's event loop.
 */
abstract sealed class HeldFrames extends ChannelInboundHandlerAdapter {

    /** So many bytes tell a frame's length and kind, in either protocol. */
    private static final int HEADER_BYTES = 5;

    private final HeldHeads heads;
    private long header;
    private int headerBytesSeen;
    private int bodyBytesLeft;
    private long frameBytes;
    private long keptBytes;

    /**
     * @param prefaceBytes come before the first frame
     */
    private HeldFrames(HeldHeads heads, int prefaceBytes) {
        this.heads = heads;
        this.bodyBytesLeft = prefaceBytes;
        this.headerBytesSeen = prefaceBytes == 0 ? 0 : HEADER_BYTES;
    }

    /** Counts on both sides of the connection's TLS, if it has any and has read nothing yet. */
    static void attach(Channel channel, HeldHeads heads) {
        ChannelHandlerContext context = channel.pipeline().context(SslHandler.class);
        if (context != null) {
            SslHandler tls = (SslHandler) context.handler();
            channel.pipeline()
                    .addBefore(context.name(), "records", new OfTls(heads, tls))
                    .addAfter(context.name(), "frames", new OfHttp2(heads, tls));
        }
    }

    /** How many bytes follow the header. */
    abstract int bodyBytes(long header);

    /** Whether the decoder keeps what it has beyond the end of this frame. */
    abstract boolean isContinued(long header);

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        long before = keptBytes + frameBytes;
        follow(bytes);
        long more = keptBytes + frameBytes - before;
        if (more != 0) {
            heads.heldBelow(more);
        }
        if (context.channel().isOpen()) {
            context.fireChannelRead(message);
        } else {
            bytes.release();
        }
    }

    private void follow(ByteBuf bytes) {
        for (int at = bytes.readerIndex(); at < bytes.writerIndex(); ) {
            int step = 1;
            if (headerBytesSeen < HEADER_BYTES) {
                header = (header << Byte.SIZE) | bytes.getUnsignedByte(at);
                bodyBytesLeft = ++headerBytesSeen == HEADER_BYTES ? bodyBytes(header) : 0;
            } else {
                step = Math.min(bodyBytesLeft, bytes.writerIndex() - at);
                bodyBytesLeft -= step;
            }
            at += step;
            frameBytes += step;
            if (headerBytesSeen == HEADER_BYTES && bodyBytesLeft == 0) {
                keptBytes = isContinued(header) ? keptBytes + frameBytes : 0;
                frameBytes = 0;
                header = 0;
                headerBytesSeen = 0;
            }
        }
    }

    /** Forgets what was kept beyond the end of its frame. */
    final void release() {
        heads.heldBelow(-keptBytes);
        keptBytes = 0;
    }

    /** A record has a type, a version and a length (RFC 8446, §5.1). */
    private static final class OfTls extends HeldFrames {

        private final SslHandler tls;

        OfTls(HeldHeads heads, SslHandler tls) {
            super(heads, 0);
            this.tls = tls;
            var _ = tls.handshakeFuture().addListener(_ -> release());
        }

        @Override
        int bodyBytes(long header) {
            return (int) (header & 0xFFFF);
        }

        /** A message of the handshake may have many records. */
        @Override
        boolean isContinued(long header) {
            return !tls.handshakeFuture().isDone();
        }
    }

    /**
     * A frame has a length, a type, flags and a stream (RFC 9113, §4.1); the stream counts as part
     * of its body here.
     */
    private static final class OfHttp2 extends HeldFrames {

        private static final int PREFACE_BYTES = 24;
        private static final int HEADERS = 1;
        private static final int CONTINUATION = 9;
        private static final int END_HEADERS = 4;

        private final SslHandler tls;

        OfHttp2(HeldHeads heads, SslHandler tls) {
            super(heads, PREFACE_BYTES);
            this.tls = tls;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (ApplicationProtocolNames.HTTP_2.equals(tls.applicationProtocol())) {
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
