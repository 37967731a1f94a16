package coterie.http.edge;

import coterie.storage.memory.Quota;
import coterie.storage.memory.Reservation;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.ssl.SslHandler;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the heap that one connection holds for itself, its HTTP/2 streams and its waiting
 * requests. Closing the connection releases all of it. Confined to the connection's event loop.
 *
 * <p>Each use may fill the quota up to a percentage of its own. Waiting requests therefore leave
 * room for new connections, and idle connections leave room for running requests.
 *
 * <p>The sizes come from heap histograms of a node, and are rounded up.
 */
final class ConnectionMemory {

    /** An idle connection takes 4.5 KiB. The rest is for its one running request. */
    static final int PLAIN_BYTES = 8 << 10;

    /** An idle connection takes 11 KiB with TLS, and 12 KiB during its handshake. */
    static final int TLS_BYTES = 15 << 10;

    /** HTTP/2 adds 4 KiB to a connection, and up to 25 KiB once its HPACK tables are full. */
    static final int HTTP2_BYTES = 25 << 10;

    static final int STREAM_BYTES = 4 << 10;

    private static final int WAITING_PERCENT = 75;

    /** Beyond this, a new connection is closed after its first request. */
    private static final int KEEP_ALIVE_PERCENT = 80;

    /** Beyond this, new connections and streams are rejected, except for health probes. */
    private static final int REQUEST_PERCENT = 90;

    /** Beyond this, a new connection is closed without a response. */
    private static final int EXCESS_PERCENT = 95;

    private final Channel channel;
    private final Quota quota;
    private final Reservation held;
    private final Runnable serveOneRequest;
    private final Consumer<Quota> rejectAndClose;
    private final Runnable forceClose;
    private boolean isClosed;

    ConnectionMemory(
            Channel channel,
            Quota quota,
            Runnable serveOneRequest,
            Consumer<Quota> rejectAndClose,
            Runnable forceClose) {
        this.channel = channel;
        this.quota = quota;
        this.held = new Reservation(quota);
        this.serveOneRequest = serveOneRequest;
        this.rejectAndClose = rejectAndClose;
        this.forceClose = forceClose;
    }

    void attach() {
        var _ =
                channel.closeFuture()
                        .addListener(_ -> {
                            isClosed = true;
                            held.releaseAll();
                        });
        addConnection(channel.pipeline().get(SslHandler.class) == null ? PLAIN_BYTES : TLS_BYTES);
    }

    /**
     * Streams are counted below Vert.x, because one outlives its request if the client does not
     * read the response.
     */
    void onHttpReady() {
        Http2ConnectionHandler http2 = channel.pipeline().get(Http2ConnectionHandler.class);
        if (http2 == null) {
            return;
        }
        addConnection(HTTP2_BYTES);
        http2.connection()
                .addListener(
                        new Http2ConnectionAdapter() {
                            @Override
                            public void onStreamActive(Http2Stream stream) {
                                add(STREAM_BYTES);
                                if (quota.filledBeyond(100) != null) {
                                    channel.eventLoop().execute(forceClose);
                                }
                            }

                            @Override
                            public void onStreamClosed(Http2Stream stream) {
                                add(-STREAM_BYTES);
                            }
                        });
    }

    private void addConnection(int bytes) {
        add(bytes);
        Quota exhausted = quota.filledBeyond(REQUEST_PERCENT);
        if (quota.filledBeyond(EXCESS_PERCENT) != null) {
            forceClose.run();
        } else if (exhausted != null) {
            rejectAndClose.accept(exhausted);
        } else if (quota.filledBeyond(KEEP_ALIVE_PERCENT) != null) {
            serveOneRequest.run();
        }
    }

    /** Counts a positive or negative change. */
    void add(long bytes) {
        if (!isClosed) {
            held.add(bytes);
        }
    }

    /** The quota that has no room for a new HTTP/2 request, or null. */
    @Nullable Quota exhaustedForStream() {
        return quota.filledBeyond(REQUEST_PERCENT);
    }

    /** The quota that has no room for another waiting request, or null. */
    @Nullable Quota exhaustedForWait() {
        return quota.filledBeyond(WAITING_PERCENT);
    }
}
