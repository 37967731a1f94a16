package coterie.http.edge;

import coterie.storage.memory.HeapCost;
import coterie.storage.memory.Quota;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;

/**
 * A {@code 200} response whose body is sent in parts. Unsent bytes count against the client's
 * limit, and a client that stops reading is disconnected. Confined to the exchange's event loop.
 */
public final class StreamedResponse {

    private final HttpExchange exchange;
    private final HttpServerResponse response;
    private final CharSequence contentType;
    private final Runnable onSent;
    private long unsentBytes;

    /**
     * @param onSent called when a queued part has been sent, or the client has disconnected
     */
    public StreamedResponse(HttpExchange exchange, CharSequence contentType, Runnable onSent) {
        this.exchange = exchange;
        this.response = exchange.request().response();
        this.contentType = contentType;
        this.onSent = onSent;
    }

    /** Whether the producer should pause. */
    public boolean isFull() {
        return unsentBytes > HttpExchange.CHUNK_BYTES;
    }

    /** Sends a part. The caller must not modify the array afterwards. */
    public void write(byte[] part) {
        if (exchange.isDone()) {
            return;
        }
        if (!response.headWritten()) {
            exchange.header(HttpHeaders.CONTENT_TYPE, contentType).prepareHeaders(200);
            response.setChunked(true);
        }
        track(exchange.send(part, false), part.length);
    }

    /** Sends the last part. If it is the only one, the response has a {@code Content-Length}. */
    public void end(byte[] part) {
        if (exchange.isDone()) {
            exchange.abandon();
        } else if (!response.headWritten()) {
            exchange.end(200, contentType, part);
        } else {
            track(exchange.sendLastPart(part), part.length);
            exchange.markFinished(200);
        }
    }

    private void track(Future<Void> sent, int bytes) {
        if (sent.isComplete()) {
            return;
        }
        Quota quota = exchange.sender().quotas().bytesOut();
        unsentBytes += bytes;
        quota.forceAcquire(HeapCost.ofArray(bytes));
        exchange.meter().recordResponseQueued();
        exchange.client().startSendTimeout(sent, 1 + unsentBytes / HttpExchange.CHUNK_BYTES);
        sent.onComplete(_ ->
                exchange.runOnEventLoop(() -> {
                    unsentBytes -= bytes;
                    quota.release(HeapCost.ofArray(bytes));
                    exchange.meter().recordResponseSent();
                    onSent.run();
                }));
    }
}
