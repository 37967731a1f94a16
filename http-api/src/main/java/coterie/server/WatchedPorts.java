package coterie.server;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.vertx.core.Vertx;
import io.vertx.core.impl.transports.NioTransport;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.net.TcpConfig;
import io.vertx.core.transport.Transport;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The sockets of Vert.x, with word of each connection as soon as it is accepted. Vert.x itself
 * tells of one only after its TLS handshake, which a hostile client never ends.
 */
final class WatchedPorts extends NioTransport implements Transport {

    private final Map<Integer, Consumer<Channel>> watchers = new ConcurrentHashMap<>();

    /** Those of a Vert.x that {@link Loops} has made. */
    static WatchedPorts of(Vertx vertx) {
        return (WatchedPorts) ((VertxInternal) vertx).transport();
    }

    /** The watcher is told on the connection's event loop, before anything is read. */
    void watch(int port, Consumer<Channel> watcher) {
        watchers.put(port, watcher);
    }

    @Override
    public void configure(TcpConfig config, boolean isDomainSocket, ServerBootstrap bootstrap) {
        super.configure(config, isDomainSocket, bootstrap);
        bootstrap.handler(
                new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelRead(ChannelHandlerContext port, Object accepted) {
                        int number = ((InetSocketAddress) port.channel().localAddress()).getPort();
                        Consumer<Channel> watcher = watchers.get(number);
                        if (watcher != null) {
                            ((Channel) accepted).pipeline().addLast(new Herald(watcher));
                        }
                        port.fireChannelRead(accepted);
                    }
                });
    }

    /** Waits until Vert.x has set the connection up. */
    private static final class Herald extends ChannelInboundHandlerAdapter {

        private final Consumer<Channel> watcher;

        Herald(Consumer<Channel> watcher) {
            this.watcher = watcher;
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            watcher.accept(context.channel());
            context.fireChannelActive().pipeline().remove(this);
        }
    }

    @Override
    public String name() {
        return "nio";
    }

    @Override
    public boolean available() {
        return true;
    }

    @Override
    public @Nullable Throwable unavailabilityCause() {
        return null;
    }

    @Override
    public WatchedPorts implementation() {
        return this;
    }
}
