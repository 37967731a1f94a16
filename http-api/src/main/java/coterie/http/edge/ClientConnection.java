package coterie.http.edge;

import coterie.replication.transport.PeerAuthenticator;
import io.micrometer.core.instrument.Counter;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.vertx.core.Future;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.impl.ConnectionBase;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * The state of one client connection: the client's identity and its resource limits. Confined to
 * the connection's event loop.
 */
public final class ClientConnection {

    private static final long LAST_SECONDS = 2;
    private static final AttributeKey<ClientConnection> KEY =
            AttributeKey.valueOf("coterie.client");

    private final Channel channel;
    private final String address;
    private final ClientQuotas.Share share;
    private final Duration slowTimeout;
    private @Nullable Problem rejection;
    private final Counter cutOff;
    private final HeaderMemoryLimiter heads;
    private @Nullable String certified;

    ClientConnection(
            Channel channel,
            String address,
            ClientQuotas.Share share,
            Duration slowTimeout,
            Counter cutOff) {
        this.channel = channel;
        this.address = address;
        this.share = share;
        this.slowTimeout = slowTimeout;
        this.cutOff = cutOff;
        this.heads = new HeaderMemoryLimiter(channel, share.heads(), slowTimeout, this::cutOff);
    }

    void attach() {
        channel.attr(KEY).set(this);
        var _ = channel.closeFuture().addListener(_ -> heads.count());
    }

    static @Nullable ClientConnection on(Channel channel) {
        return channel.attr(KEY).get();
    }

    /** Nothing was read yet. */
    void begins() {
        PartialFrameCounter.attach(channel, heads::heldBelow);
    }

    /** The handshake of TLS, if there is one, is over. */
    void speaksHttp() {
        heads.attach();
    }

    /**
     * Further requests get this problem, and the connection is closed once it has had the time to
     * read that.
     */
    void condemn(Problem problem) {
        if (rejection == null) {
            rejection = problem;
            var _ = channel.eventLoop().schedule(this::cutOff, LAST_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** The connection of a request whose head has just ended. */
    static ClientConnection beginning(HttpServerRequest request) {
        ClientConnection client = ((ConnectionBase) request.connection()).channel().attr(KEY).get();
        if (request.version() == HttpVersion.HTTP_2) {
            client.heads.multiplexed(request.headers());
        }
        return client;
    }

    /**
     * Other streams keep a connection of HTTP/2 from being idle, so an answer that nobody reads
     * needs a time-out of its own.
     */
    void awaitReceipt(Future<Void> answer, long pieces) {
        var timer =
                channel.eventLoop()
                        .schedule(
                                this::cutOff,
                                pieces * slowTimeout.toMillis(),
                                TimeUnit.MILLISECONDS);
        answer.onComplete(_ -> timer.cancel(false));
    }

    void answered() {
        heads.answered();
    }

    String address() {
        return address;
    }

    ClientQuotas.Share share() {
        return share;
    }

    public Duration slowTimeout() {
        return slowTimeout;
    }

    @Nullable Problem rejection() {
        return rejection;
    }

    /** The common name in the client's certificate, which TLS has verified; empty without one. */
    String certified() {
        if (certified == null) {
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            try {
                certified =
                        tls == null
                                ? ""
                                : PeerAuthenticator.commonNameOf(
                                        (X509Certificate)
                                                tls.engine().getSession().getPeerCertificates()[0]);
            } catch (SSLPeerUnverifiedException _) {
                certified = "";
            }
        }
        return certified;
    }

    /** Closes below Vert.x, which would wait for a client that does not read. */
    void cutOff() {
        if (channel.isOpen()) {
            cutOff.increment();
            var _ = channel.pipeline().firstContext().close();
        }
    }
}
