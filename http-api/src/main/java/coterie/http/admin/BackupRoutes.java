package coterie.http.admin;

import coterie.http.edge.HttpExchange;
import coterie.http.edge.Problem;
import coterie.http.edge.ProblemCode;
import coterie.http.edge.RequestRejectedException;
import coterie.telemetry.Meters;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Handles {@code /v1/node/backup} and related endpoints. Requests that read storage run one at a
 * time, each on its own thread.
 */
public final class BackupRoutes {

    private final BackupSource source;
    private final Semaphore storagePermit = new Semaphore(1);
    private final AtomicLong lastBackupEpochSeconds = new AtomicLong();

    public BackupRoutes(BackupSource source, Meters meters) {
        this.source = source;
        meters.gauge(
                "coterie.backup.last.timestamp.seconds",
                "When the last complete backup was sent; 0 if none since startup",
                lastBackupEpochSeconds::get);
    }

    public void restoreConstraints(HttpExchange exchange) {
        exchange.sendJson(200, source.restoreConstraints());
    }

    public void buckets(HttpExchange exchange) {
        runExclusively(
                exchange,
                () -> {
                    BackupSource.Buckets buckets = source.buckets();
                    return () -> exchange.sendJson(200, buckets);
                });
    }

    public void backup(HttpExchange exchange) {
        HttpServerResponse response = exchange.request().response();
        runExclusively(
                exchange,
                () -> {
                    source.backUp(shouldAbort ->
                            new BufferedOutputStream(
                                    new ResponseStream(exchange, shouldAbort),
                                    HttpExchange.CHUNK_BYTES));
                    lastBackupEpochSeconds.set(Instant.now().getEpochSecond());
                    return () -> {
                        var _ = response.end();
                        exchange.markFinished(200);
                    };
                });
    }

    private void runExclusively(HttpExchange exchange, Callable<Runnable> work) {
        if (!storagePermit.tryAcquire()) {
            throw new RequestRejectedException(
                    Problem.of(ProblemCode.CONFLICT, "a backup of this node is in progress"));
        }
        Thread.ofPlatform()
                .daemon()
                .name("backup")
                .start(() -> {
                    Runnable respond;
                    try {
                        respond = work.call();
                    } catch (Exception e) {
                        respond = () -> onFailure(exchange, e);
                    } finally {
                        storagePermit.release();
                    }
                    exchange.runOnEventLoop(respond);
                });
    }

    private static void onFailure(HttpExchange exchange, Exception e) {
        if (e instanceof IOException
                && (exchange.isDone() || !exchange.request().response().headWritten())) {
            exchange.sendProblem(Problem.notReady(String.valueOf(e.getMessage())));
        } else {
            exchange.handleFailure(e);
        }
    }

    /**
     * A response body as a stream that blocks the writing thread until each chunk has been sent.
     */
    private static final class ResponseStream extends OutputStream {

        private static final long POLL_MILLIS = 100;

        private final HttpExchange exchange;
        private final BooleanSupplier shouldAbort;

        ResponseStream(HttpExchange exchange, BooleanSupplier shouldAbort) {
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
}
