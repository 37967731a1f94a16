package coterie.server;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.vertx.core.Vertx;
import io.vertx.core.impl.transports.NioTransport;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.net.TcpConfig;
import io.vertx.core.transport.Transport;
import java.net.InetSocketAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A Vert.x transport that reports each connection as soon as it is accepted. Vert.x itself reports
 * a connection only after the TLS handshake, which a hostile client never completes.
 */
final class AcceptNotifyingTransport extends NioTransport implements Transport {

    private static final AttributeKey<Consumer<Channel>> WATCHER =
            AttributeKey.valueOf("coterie.watcher");

    private final ChannelGroup listening = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);

    /** Those of a Vert.x that {@link EventLoops} has made. */
    static AcceptNotifyingTransport of(Vertx vertx) {
        return (AcceptNotifyingTransport) ((VertxInternal) vertx).transport();
    }

    /**
     * The watcher is told on the connection's event loop, before anything is read. A socket that is
     * bound later, to the same port of another address, is not watched.
     */
    void watch(int port, Consumer<Channel> watcher) {
        for (Channel socket : listening) {
            if (socket.localAddress() instanceof InetSocketAddress bound
                    && bound.getPort() == port) {
                socket.attr(WATCHER).set(watcher);
            }
        }
    }

    @Override
    public void configure(TcpConfig config, boolean isDomainSocket, ServerBootstrap bootstrap) {
        super.configure(config, isDomainSocket, bootstrap);
        bootstrap.handler(
                new ChannelInboundHandlerAdapter() {
                    @Override
                    public void handlerAdded(ChannelHandlerContext socket) {
                        listening.add(socket.channel());
                    }

                    @Override
                    public void channelRead(ChannelHandlerContext socket, Object accepted) {
                        Consumer<Channel> watcher = socket.channel().attr(WATCHER).get();
                        if (watcher != null) {
                            ((Channel) accepted).pipeline().addLast(new AcceptNotifier(watcher));
                        }
                        socket.fireChannelRead(accepted);
                    }
                });
    }

    /** Notifies the watcher once Vert.x has set up the connection. */
    private static final class AcceptNotifier extends ChannelInboundHandlerAdapter {

        private final Consumer<Channel> watcher;

        AcceptNotifier(Consumer<Channel> watcher) {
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
    public AcceptNotifyingTransport implementation() {
        return this;
    }
}
