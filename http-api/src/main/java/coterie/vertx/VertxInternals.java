package coterie.vertx;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpObjectDecoder;
import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.buffer.BufferInternal;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import io.vertx.core.net.impl.ConnectionBase;
import io.vertx.core.net.impl.pkcs1.PrivateKeyParser;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.security.spec.KeySpec;
import java.util.List;
import java.util.stream.StreamSupport;

/**
 * This module's only use of Vert.x's {@code internal} and {@code impl} packages, which can change
 * in any Vert.x release.
 */
public final class VertxInternals {

    private static final VarHandle LINE_BUFFER = findLineBuffer();

    private VertxInternals() {}

    public static Channel channel(HttpConnection connection) {
        return ((ConnectionBase) connection).channel();
    }

    public static Context context(HttpServerRequest request) {
        return ((HttpServerRequestInternal) request).context();
    }

    public static EventLoop eventLoop(Context context) {
        return ((ContextInternal) context).nettyEventLoop();
    }

    /** Returns the next of Vert.x's event loops. */
    public static EventLoop newEventLoop(Vertx vertx) {
        return eventLoop(((VertxInternal) vertx).createEventLoopContext());
    }

    public static List<EventExecutor> eventLoops(Vertx vertx) {
        return StreamSupport.stream(
                        ((VertxInternal) vertx).nettyEventLoopGroup().spliterator(), false)
                .toList();
    }

    /** Sets a timer that fires on the given context, whichever thread calls this. */
    public static long setTimer(Context context, long millis, Handler<Long> handler) {
        return ((ContextInternal) context).setTimer(millis, handler);
    }

    /** Returns a buffer that shares the bytes. */
    public static Buffer wrap(ByteBuf bytes) {
        return BufferInternal.buffer(bytes);
    }

    /** Returns the buffer's bytes without copying them. */
    public static ByteBuf unwrap(Buffer buffer) {
        return ((BufferInternal) buffer).unwrap();
    }

    /** The private buffer into which Netty's decoder copies the line that it parses. */
    public static ByteBuf lineBuffer(HttpObjectDecoder decoder) {
        return (ByteBuf) LINE_BUFFER.get(decoder);
    }

    private static VarHandle findLineBuffer() {
        try {
            return MethodHandles.privateLookupIn(HttpObjectDecoder.class, MethodHandles.lookup())
                    .findVarHandle(HttpObjectDecoder.class, "parserScratchBuffer", ByteBuf.class);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("this release of Netty is not supported", e);
        }
    }

    /** Parses an RSA private key in PKCS #1 format. */
    public static KeySpec parseRsaKey(byte[] der) {
        return PrivateKeyParser.getRSAKeySpec(der);
    }

    /** Parses an elliptic curve private key in SEC 1 format. */
    public static KeySpec parseEcKey(byte[] der) {
        return PrivateKeyParser.getECKeySpec(der);
    }
}
