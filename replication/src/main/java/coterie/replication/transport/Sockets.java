package coterie.replication.transport;

import coterie.replication.membership.metadata.HostPort;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.buffer.BufferInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.SocketAddress;
import java.net.InetSocketAddress;
import java.util.function.Consumer;

/** Socket operations that Vert.x does not offer. */
public final class Sockets {

    private Sockets() {}

    /**
     * Converts an endpoint to a socket address. An IPv6 address with a zone id needs special
     * handling, because Vert.x would look it up as a host name.
     *
     * @param endpoint already resolved by {@link NameLookup}, because Vert.x would resolve a name
     *     on the event loop
     */
    public static SocketAddress address(HostPort endpoint) {
        return endpoint.host().indexOf('%') < 0
                ? SocketAddress.inetSocketAddress(endpoint.port(), endpoint.host())
                : SocketAddress.inetSocketAddress(
                        new InetSocketAddress(endpoint.host(), endpoint.port()));
    }

    /**
     * Passes each received chunk to the consumer. The chunk is valid only during that call.
     * Vert.x's own handler would first copy it to the heap.
     */
    static void receive(NetSocketInternal socket, Consumer<Buffer> onChunk) {
        socket.messageHandler(message -> {
            ByteBuf bytes = (ByteBuf) message;
            try {
                onChunk.accept(BufferInternal.buffer(bytes.slice()));
            } finally {
                bytes.release();
            }
        });
    }

    /**
     * Closes the socket as a process crash would: unsent data is lost, and the other side sees a
     * reset.
     */
    static void reset(NetSocketInternal socket) {
        Channel channel = socket.channelHandlerContext().channel();
        try {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
        } catch (ChannelException _) {
            return; // it is closed already
        }
        var _ = channel.close();
    }
}
