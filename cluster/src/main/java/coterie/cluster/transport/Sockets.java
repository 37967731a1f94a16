package coterie.cluster.transport;

import coterie.cluster.metadata.HostPort;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import java.net.InetSocketAddress;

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
     * Closes the socket as a process crash would: unsent data is lost, and the other side sees a
     * reset.
     */
    static void reset(NetSocket socket) {
        Channel channel = VertxInternals.channel(socket);
        try {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
        } catch (ChannelException _) {
            return; // it is closed already
        }
        var _ = channel.close();
    }
}
