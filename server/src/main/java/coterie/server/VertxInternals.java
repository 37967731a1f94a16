package coterie.server;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.net.impl.ConnectionBase;
import io.vertx.core.spi.transport.Transport;

/**
 * This module's only use of Vert.x's {@code internal} and {@code impl} packages, which can change
 * in any Vert.x release.
 */
final class VertxInternals {

    private VertxInternals() {}

    static Transport transport(Vertx vertx) {
        return ((VertxInternal) vertx).transport();
    }

    static EventLoopGroup eventLoops(Vertx vertx) {
        return ((VertxInternal) vertx).nettyEventLoopGroup();
    }

    static Channel channel(HttpConnection connection) {
        return ((ConnectionBase) connection).channel();
    }
}
