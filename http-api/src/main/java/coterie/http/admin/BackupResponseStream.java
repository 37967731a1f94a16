package coterie.http.admin;

import coterie.http.edge.HttpExchange;
import coterie.http.protocol.Problem;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A response body as a stream that blocks the writing thread until each chunk has been sent. */
final class BackupResponseStream extends OutputStream {

    private static final long POLL_MILLIS = 100;

    private final HttpExchange exchange;
    private final String id;
    private final Supplier<@Nullable String> abortCause;

    BackupResponseStream(HttpExchange exchange, String id, Supplier<@Nullable String> abortCause) {
        this.exchange = exchange;
        this.id = id;
        this.abortCause = abortCause;
    }

    @Override
    public void write(int singleByte) throws IOException {
        write(new byte[] {(byte) singleByte}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
        Buffer chunk = Buffer.buffer(length).appendBytes(bytes, from, length);
        BlockingQueue<Boolean> sendResult = new ArrayBlockingQueue<>(1);
        exchange.runOnEventLoop(() -> send(chunk, sendResult));
        Duration timeout = exchange.client().slowTimeout();
        long deadline = System.nanoTime() + timeout.toNanos();
        try {
            while (System.nanoTime() - deadline < 0) {
                String cause = abortCause.get();
                if (cause != null) {
                    throw new BackupAbortedException(cause);
                }
                Boolean wasSent = sendResult.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
                if (Objects.equals(wasSent, true)) {
                    return;
                }
                if (wasSent != null) {
                    throw new IOException("the client disconnected");
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new BackupAbortedException("the node is stopping");
        }
        throw new BackupAbortedException(
                "its client read less than %s KiB in %s s"
                        .formatted(HttpExchange.CHUNK_BYTES >> 10, timeout.toSeconds()));
    }

    private void send(Buffer chunk, Queue<Boolean> sendResult) {
        HttpServerResponse response = exchange.request().response();
        Problem accessProblem = exchange.recheckAccess();
        if (accessProblem != null) {
            exchange.sendProblem(accessProblem);
        }
        if (accessProblem != null || exchange.isDone()) {
            sendResult.add(false);
            return;
        }
        if (!response.headWritten()) {
            exchange.header(HttpHeaders.CONTENT_TYPE, "application/zip")
                    .header(BackupRoutes.ID_HEADER, id)
                    .prepareHeaders(200);
            response.setChunked(true);
        }
        response.write(chunk).onComplete(sent -> sendResult.add(sent.succeeded()));
    }
}
