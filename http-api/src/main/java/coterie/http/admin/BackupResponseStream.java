package coterie.http.admin;

import coterie.http.edge.HttpExchange;
import coterie.http.edge.Problem;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** A response body as a stream that blocks the writing thread until each chunk has been sent. */
final class BackupResponseStream extends OutputStream {

    private static final long POLL_MILLIS = 100;

    private final HttpExchange exchange;
    private final BooleanSupplier shouldAbort;

    BackupResponseStream(HttpExchange exchange, BooleanSupplier shouldAbort) {
        this.exchange = exchange;
        this.shouldAbort = shouldAbort;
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
        long deadline = System.nanoTime() + exchange.client().slowTimeout().toNanos();
        try {
            while (!shouldAbort.getAsBoolean() && System.nanoTime() - deadline < 0) {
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
        }
        throw new IOException(
                "the backup was aborted: its client is too slow, or the node is stopping or needs the disk space");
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
            exchange.header(HttpHeaders.CONTENT_TYPE, "application/zip").prepareHeaders(200);
            response.setChunked(true);
        }
        response.write(chunk).onComplete(sent -> sendResult.add(sent.succeeded()));
    }
}
