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
    private final Semaphore turn = new Semaphore(1);
    private final AtomicLong lastSeconds = new AtomicLong();

    public BackupRoutes(BackupSource source, Meters meters) {
        this.source = source;
        meters.gauge(
                "coterie.backup.last.timestamp.seconds",
                "When the last complete backup was sent; 0 if none since startup",
                lastSeconds::get);
    }

    public void horizon(HttpExchange exchange) {
        exchange.json(200, source.horizon());
    }

    public void buckets(HttpExchange exchange) {
        inTurn(
                exchange,
                () -> {
                    BackupSource.Buckets buckets = source.buckets();
                    return () -> exchange.json(200, buckets);
                });
    }

    public void backup(HttpExchange exchange) {
        HttpServerResponse response = exchange.request().response();
        inTurn(
                exchange,
                () -> {
                    source.backUp(mustEnd ->
                            new BufferedOutputStream(
                                    new Body(exchange, mustEnd), HttpExchange.PIECE_BYTES));
                    lastSeconds.set(Instant.now().getEpochSecond());
                    return () -> {
                        var _ = response.end();
                        exchange.finished(200);
                    };
                });
    }

    private void inTurn(HttpExchange exchange, Callable<Runnable> work) {
        if (!turn.tryAcquire()) {
            throw new RequestRejectedException(
                    Problem.of(ProblemCode.CONFLICT, "a backup of this node is in progress"));
        }
        Thread.ofPlatform()
                .daemon()
                .name("backup")
                .start(() -> {
                    Runnable answer;
                    try {
                        answer = work.call();
                    } catch (Exception e) {
                        answer = () -> failed(exchange, e);
                    } finally {
                        turn.release();
                    }
                    exchange.onLoop(answer);
                });
    }

    private static void failed(HttpExchange exchange, Exception e) {
        if (e instanceof IOException
                && (exchange.isOver() || !exchange.request().response().headWritten())) {
            exchange.problem(Problem.notReady(String.valueOf(e.getMessage())));
        } else {
            exchange.failed(e);
        }
    }

    /**
     * A response body as a stream that blocks the writing thread until each piece has been sent.
     */
    private static final class Body extends OutputStream {

        private static final long LOOK_MILLIS = 100;

        private final HttpExchange exchange;
        private final BooleanSupplier mustEnd;

        Body(HttpExchange exchange, BooleanSupplier mustEnd) {
            this.exchange = exchange;
            this.mustEnd = mustEnd;
        }

        @Override
        public void write(int one) throws IOException {
            write(new byte[] {(byte) one}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
            Buffer piece = Buffer.buffer(length).appendBytes(bytes, from, length);
            BlockingQueue<Boolean> left = new ArrayBlockingQueue<>(1);
            exchange.onLoop(() -> send(piece, left));
            long deadline = System.nanoTime() + exchange.client().slowTimeout().toNanos();
            try {
                while (!mustEnd.getAsBoolean() && System.nanoTime() - deadline < 0) {
                    Boolean hasLeft = left.poll(LOOK_MILLIS, TimeUnit.MILLISECONDS);
                    if (Objects.equals(hasLeft, true)) {
                        return;
                    }
                    if (hasLeft != null) {
                        throw new IOException("the client disconnected");
                    }
                }
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
            throw new IOException(
                    "the backup was aborted: its client is too slow, or the node is stopping or needs the disk space");
        }

        private void send(Buffer piece, Queue<Boolean> left) {
            HttpServerResponse response = exchange.request().response();
            Problem loss = exchange.lostAccess();
            if (loss != null) {
                exchange.problem(loss);
            }
            if (loss != null || exchange.isOver()) {
                left.add(false);
                return;
            }
            if (!response.headWritten()) {
                exchange.header(HttpHeaders.CONTENT_TYPE, "application/zip").head(200);
                response.setChunked(true);
            }
            response.write(piece).onComplete(sent -> left.add(sent.succeeded()));
        }
    }
}
