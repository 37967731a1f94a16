package coterie.http.protocol;

import coterie.vertx.VertxInternals;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * Writes a large response body over several iterations of its event loop, because each write
 * copies, and may encrypt, its bytes at once. The response quota bounds the queue.
 */
public final class SlicedBody {
    static final int MAX_BYTES_PER_ITERATION = 1 << 20;

    private final HttpServerResponse response;
    private final EventLoop loop;
    private final int chunkBytes;
    private final Queue<Part> parts = new ArrayDeque<>();
    private boolean hasLastPart;

    private record Part(ByteBuf remaining, boolean isLast, Promise<Void> sent) {}

    public SlicedBody(HttpServerResponse response, EventLoop loop, int chunkBytes) {
        this.response = response;
        this.loop = loop;
        this.chunkBytes = chunkBytes;
    }

    public boolean hasLastPart() {
        return hasLastPart;
    }

    /** Completes when the bytes are sent. */
    public Future<Void> add(byte[] bytes, boolean isLast) {
        Promise<Void> sent = Promise.promise();
        hasLastPart = isLast;
        parts.add(new Part(Unpooled.wrappedBuffer(bytes), isLast, sent));
        if (parts.size() == 1) {
            writeSlice();
        }
        return sent.future();
    }

    private void writeSlice() {
        for (int i = 0; i < MAX_BYTES_PER_ITERATION / chunkBytes && !parts.isEmpty(); i++) {
            if (response.closed()) {
                parts.remove().sent().fail("the client has disconnected");
            } else {
                writeChunk(parts.element());
            }
        }
        if (!parts.isEmpty()) {
            var _ = loop.schedule(this::writeSlice, 1, TimeUnit.MICROSECONDS);
        }
    }

    private void writeChunk(Part part) {
        ByteBuf remaining = part.remaining();
        Buffer chunk =
                VertxInternals.wrap(
                        remaining.readRetainedSlice(
                                Math.min(chunkBytes, remaining.readableBytes())));
        if (remaining.isReadable()) {
            var _ = response.write(chunk);
        } else {
            parts.remove();
            (part.isLast() ? response.end(chunk) : response.write(chunk)).onComplete(part.sent());
        }
    }
}
