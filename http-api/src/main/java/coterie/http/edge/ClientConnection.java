package coterie.http.edge;

import coterie.cluster.transport.PeerAuthenticator;
import coterie.http.protocol.Problem;
import coterie.http.protocol.RequestRejectedException;
import coterie.storage.memory.Quota;
import coterie.vertx.VertxInternals;
import io.micrometer.core.instrument.Counter;
import io.netty.channel.Channel;
import io.netty.channel.uring.IoUringSocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * The state of one client connection: the client's identity and its resource limits. Confined to
 * the connection's event loop.
 */
public final class ClientConnection {

    private static final long CLOSE_DELAY_SECONDS = 2;
    private static final int TCP_ESTABLISHED = 1;
    private static final AttributeKey<ClientConnection> KEY =
            AttributeKey.valueOf("coterie.client");

    private final Channel channel;
    private final Function<MultiMap, ClientQuotas.Sender> senders;
    private final Duration slowTimeout;
    private @Nullable Problem rejection;
    private final Counter forcedCloses;
    private final HeaderMemoryLimiter headerLimiter;
    private final ConnectionMemory memory;
    private @Nullable String certificateName;

    /** Closes a connection that may serve only one request, unless that request arrives. */
    private @Nullable ScheduledFuture<?> firstRequestTimer;

    ClientConnection(
            Channel channel,
            Function<MultiMap, ClientQuotas.Sender> senders,
            ClientQuotas.QuotaSet quotas,
            Quota pooledHeaders,
            Duration slowTimeout,
            Counter forcedCloses) {
        this.channel = channel;
        this.senders = senders;
        this.slowTimeout = slowTimeout;
        this.forcedCloses = forcedCloses;
        this.headerLimiter =
                new HeaderMemoryLimiter(
                        channel,
                        quotas.headerBytes(),
                        pooledHeaders,
                        slowTimeout,
                        this::forceClose);
        this.memory =
                new ConnectionMemory(
                        channel,
                        quotas.connectionBytes(),
                        this::serveOneRequest,
                        exhausted ->
                                rejectAndClose(
                                        Objects.requireNonNull(ClientQuotas.rejection(exhausted))),
                        this::forceClose);
    }

    void attach() {
        channel.attr(KEY).set(this);
        var _ = channel.closeFuture().addListener(_ -> headerLimiter.updateUsage());
        memory.attach();
    }

    /** Throws {@link RequestRejectedException} if there is no memory for an HTTP/2 request. */
    void requireRoomForStream() {
        Problem problem = ClientQuotas.rejection(memory.exhaustedForStream());
        if (problem != null) {
            throw new RequestRejectedException(problem);
        }
    }

    /** Why no further request may wait for a change or a lock, or null if there is room. */
    public @Nullable Problem waitRejection() {
        return ClientQuotas.rejection(memory.exhaustedForWait());
    }

    /** Counts a positive or negative change in the heap that waiting requests hold. */
    public void addWaitingBytes(long bytes) {
        memory.add(bytes);
    }

    /** The average heap of the headers of this connection's requests. */
    public long headerBytesPerRequest() {
        return headerLimiter.bytesPerRequest();
    }

    /**
     * Whether the client has closed or reset the connection, which the event loop may not have
     * reported yet. NIO reports that after one poll. With io_uring it takes several, so the kernel
     * is asked instead.
     */
    boolean hasUnreportedDisconnect() {
        return channel instanceof IoUringSocketChannel socket
                && (!socket.isOpen() || socket.tcpInfo().state() != TCP_ESTABLISHED);
    }

    static @Nullable ClientConnection attachedTo(Channel channel) {
        return channel.attr(KEY).get();
    }

    /** Called before anything has been read from the connection. */
    void onAccepted() {
        PartialFrameCounter.attach(channel, headerLimiter::addPartialFrameBytes);
    }

    /** Called once the TLS handshake, if any, has finished. */
    void onHttpReady() {
        headerLimiter.attach();
        memory.onHttpReady();
    }

    /**
     * Rejects further requests with this problem, and closes the connection after a delay that lets
     * the client read the response.
     */
    void rejectAndClose(Problem problem) {
        if (rejection == null) {
            rejection = problem;
            var _ = closeAfterDelay();
        }
    }

    /** Keeps the connection from becoming idle, before and after its first request. */
    private void serveOneRequest() {
        if (firstRequestTimer == null) {
            firstRequestTimer = closeAfterDelay();
        }
    }

    private ScheduledFuture<?> closeAfterDelay() {
        ScheduledFuture<?> timer =
                channel.eventLoop()
                        .schedule(this::forceClose, CLOSE_DELAY_SECONDS, TimeUnit.SECONDS);
        // A pending timer would keep a closed connection on the heap, where nothing counts it.
        var _ = channel.closeFuture().addListener(_ -> timer.cancel(false));
        return timer;
    }

    /**
     * Returns the connection of a request whose headers have just arrived. For HTTP/2, also counts
     * their memory.
     */
    static ClientConnection forNewRequest(HttpServerRequest request) {
        ClientConnection client = VertxInternals.channel(request.connection()).attr(KEY).get();
        if (request.version() == HttpVersion.HTTP_2) {
            client.headerLimiter.onHttp2Request(request.headers());
        }
        if (client.firstRequestTimer != null && client.firstRequestTimer.cancel(false)) {
            if (request.version() != HttpVersion.HTTP_2) {
                request.response().headers().set(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
            }
            // The request has its own timeouts, so this one only has to be longer.
            var _ = request.connection().shutdown(1, TimeUnit.DAYS);
        }
        return client;
    }

    /**
     * Closes the connection if a response is not read in time. The idle timeout is not enough,
     * because other streams can keep an HTTP/2 connection active.
     */
    void startSendTimeout(Future<Void> sent, long chunks) {
        var timer =
                channel.eventLoop()
                        .schedule(
                                this::forceClose,
                                chunks * slowTimeout.toMillis(),
                                TimeUnit.MILLISECONDS);
        sent.onComplete(_ -> timer.cancel(false));
    }

    void onResponded() {
        headerLimiter.onResponded();
    }

    /** On the connection of a trusted proxy, each request may have another sender. */
    ClientQuotas.Sender senderOf(HttpServerRequest request) {
        return senders.apply(request.headers());
    }

    public Duration slowTimeout() {
        return slowTimeout;
    }

    @Nullable Problem rejection() {
        return rejection;
    }

    /** The common name in the client's certificate, which TLS has verified; empty without one. */
    public String certificateName() {
        if (certificateName == null) {
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            try {
                certificateName =
                        tls == null
                                ? ""
                                : PeerAuthenticator.commonNameOf(
                                        (X509Certificate)
                                                tls.engine().getSession().getPeerCertificates()[0]);
            } catch (SSLPeerUnverifiedException _) {
                certificateName = "";
            }
        }
        return certificateName;
    }

    /**
     * Closes the Netty channel directly, because Vert.x would wait for a client that does not read.
     */
    void forceClose() {
        if (channel.isOpen()) {
            forcedCloses.increment();
            var _ = channel.pipeline().firstContext().close();
        }
    }
}
