package coterie.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.buffer.BufferInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import java.util.function.Consumer;

/**
 * This module's only use of Vert.x's {@code internal} and {@code impl} packages, which can change
 * in any Vert.x release.
 */
final class VertxInternals {

    private VertxInternals() {}

    /** Creates a context on the next event loop, even if the calling thread has a context. */
    static Context newContext(Vertx vertx) {
        return ((VertxInternal) vertx).createEventLoopContext();
    }

    static EventLoop eventLoop(Context context) {
        return ((ContextInternal) context).nettyEventLoop();
    }

    static Channel channel(NetSocket socket) {
        return ((NetSocketInternal) socket).channelHandlerContext().channel();
    }

    /** Writes the bytes without copying them, and then releases them. */
    static Future<Void> write(NetSocket socket, ByteBuf bytes) {
        return ((NetSocketInternal) socket).writeMessage(bytes);
    }

    /**
     * Passes each received chunk to the consumer. The chunk is valid only during that call.
     * Vert.x's own handler would first copy it to the heap.
     */
    static void receive(NetSocket socket, Consumer<Buffer> onChunk) {
        ((NetSocketInternal) socket)
                .messageHandler(message -> {
                    ByteBuf bytes = (ByteBuf) message;
                    try {
                        onChunk.accept(BufferInternal.buffer(bytes.slice()));
                    } finally {
                        bytes.release();
                    }
                });
    }
}
