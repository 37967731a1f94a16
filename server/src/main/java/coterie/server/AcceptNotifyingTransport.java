package coterie.server;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.DatagramChannel;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.vertx.core.Vertx;
import io.vertx.core.net.TcpConfig;
import io.vertx.core.transport.Transport;
import java.net.InetSocketAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A Vert.x transport that reports each connection as soon as it is accepted. Vert.x itself reports
 * a connection only after the TLS handshake, which a hostile client never completes.
 */
final class AcceptNotifyingTransport implements Transport, io.vertx.core.spi.transport.Transport {

    private static final AttributeKey<Consumer<Channel>> ACCEPT_LISTENER =
            AttributeKey.valueOf("coterie.watcher");

    private final ChannelGroup serverChannels =
            new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);

    private final Transport base;

    /**
     * @param base provides the event loops and the sockets
     */
    AcceptNotifyingTransport(Transport base) {
        this.base = base;
    }

    /** Returns the transport of a Vert.x instance that {@link EventLoops} created. */
    static AcceptNotifyingTransport of(Vertx vertx) {
        return (AcceptNotifyingTransport) VertxInternals.transport(vertx);
    }

    /**
     * Registers a listener for connections to the port. It runs on the connection's event loop,
     * before anything is read. It does not apply to sockets that are bound later to the same port
     * on another address.
     */
    void setAcceptListener(int port, Consumer<Channel> listener) {
        for (Channel socket : serverChannels) {
            if (socket.localAddress() instanceof InetSocketAddress address
                    && address.getPort() == port) {
                socket.attr(ACCEPT_LISTENER).set(listener);
            }
        }
    }

    /**
     * Closes all listening sockets, and keeps the connections. Vert.x itself would first detach the
     * event loops from a socket, and log a stack trace for each connection that arrives in between.
     */
    void stopAccepting() {
        serverChannels.close().awaitUninterruptibly(LifecycleSteps.TIMEOUT.toMillis());
    }

    @Override
    public void configure(TcpConfig config, boolean isDomainSocket, ServerBootstrap bootstrap) {
        io.vertx.core.spi.transport.Transport.super.configure(config, isDomainSocket, bootstrap);
        bootstrap.handler(
                new ChannelInboundHandlerAdapter() {
                    @Override
                    public void handlerAdded(ChannelHandlerContext socket) {
                        serverChannels.add(socket.channel());
                    }

                    @Override
                    public void channelRead(ChannelHandlerContext socket, Object connection) {
                        Consumer<Channel> listener = socket.channel().attr(ACCEPT_LISTENER).get();
                        if (listener != null) {
                            ((Channel) connection).pipeline().addLast(new AcceptNotifier(listener));
                        }
                        socket.fireChannelRead(connection);
                    }
                });
    }

    /** Notifies the listener once Vert.x has set up the connection. */
    private static final class AcceptNotifier extends ChannelInboundHandlerAdapter {

        private final Consumer<Channel> listener;

        AcceptNotifier(Consumer<Channel> listener) {
            this.listener = listener;
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            listener.accept(context.channel());
            context.fireChannelActive().pipeline().remove(this);
        }
    }

    @Override
    public IoHandlerFactory ioHandlerFactory() {
        return base.implementation().ioHandlerFactory();
    }

    @Override
    public ChannelFactory<? extends Channel> channelFactory(boolean isDomainSocket) {
        return base.implementation().channelFactory(isDomainSocket);
    }

    @Override
    public ChannelFactory<? extends ServerChannel> serverChannelFactory(boolean isDomainSocket) {
        return base.implementation().serverChannelFactory(isDomainSocket);
    }

    @Override
    public ChannelFactory<? extends DatagramChannel> datagramChannelFactory() {
        return base.implementation().datagramChannelFactory();
    }

    @Override
    @SuppressWarnings("deprecation") // Vert.x's interface has this parameter type.
    public DatagramChannel datagramChannel(io.netty.channel.socket.InternetProtocolFamily family) {
        return base.implementation().datagramChannel(family);
    }

    @Override
    public String name() {
        return base.name();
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
