package coterie.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One HTTP request and its response. The thread that waits for it also enforces its timeouts, so it
 * needs no timer. The JDK's own timeout would not cover the body. An attempt without a thread polls
 * {@linkplain #whenDue when that is due}.
 */
final class Exchange {

    private final RevocableBody body;
    private final long startNanos = System.nanoTime();
    private final long timeoutNanos;
    private final long connectTimeoutNanos;
    private final CompletableFuture<HttpResponse<InputStream>> response;
    private final CompletableFuture<Void> abort;
    private final CompletableFuture<?> ended;

    /**
     * @param response is cancelled to end the exchange
     * @param connectTimeout ends the exchange earlier if its body is still unsent
     * @param abort ends the exchange like a timeout when it completes
     */
    Exchange(
            CompletableFuture<HttpResponse<InputStream>> response,
            RevocableBody body,
            Duration timeout,
            Duration connectTimeout,
            CompletableFuture<Void> abort) {
        this.response = response;
        this.body = body;
        this.timeoutNanos = TimeUnit.NANOSECONDS.convert(timeout);
        this.connectTimeoutNanos = TimeUnit.NANOSECONDS.convert(connectTimeout);
        this.abort = abort;
        this.ended = CompletableFuture.anyOf(abort, response);
    }

    /** Waits for the response. An exception ends the exchange, and closes its connection. */
    HttpResponse<InputStream> await() throws IOException, TimeoutException, InterruptedException {
        HttpResponse<InputStream> result = null;
        while (result == null) {
            result = poll(Duration.ofNanos(timeoutNanos));
        }
        return result;
    }

    /** Like {@link #await}, but returns null if the exchange is still in flight after this time. */
    @Nullable HttpResponse<InputStream> poll(Duration time)
            throws IOException, TimeoutException, InterruptedException {
        try {
            ended.get(waitNanos(time), TimeUnit.NANOSECONDS);
            if (response.isDone()) {
                return response.get();
            }
        } catch (TimeoutException stillInFlight) {
            long elapsedNanos = elapsedNanos();
            if (elapsedNanos < timeoutNanos
                    && (elapsedNanos < connectTimeoutNanos || !body.tryRevoke())) {
                return null;
            }
        } catch (InterruptedException e) {
            cancel(response);
            throw e;
        } catch (ExecutionException | CancellationException e) {
            throw e.getCause() instanceof IOException failure
                    ? failure
                    : new IOException(e.getMessage(), e);
        }
        boolean wasNotSent = body.tryRevoke();
        cancel(response);
        if (wasNotSent) {
            throw new HttpConnectTimeoutException("the request was not sent in time");
        }
        throw new TimeoutException();
    }

    private long waitNanos(Duration time) {
        long elapsedNanos = elapsedNanos();
        long limitNanos =
                elapsedNanos < connectTimeoutNanos
                        ? Math.min(connectTimeoutNanos, timeoutNanos)
                        : timeoutNanos;
        return Math.min(TimeUnit.NANOSECONDS.convert(time), limitNanos - elapsedNanos);
    }

    /** Runs a task when a {@link #poll} for this time would return. The task must not block. */
    void whenDue(Duration time, Runnable task) {
        CompletableFuture<Void> due = new CompletableFuture<>();
        Duration wait = Duration.ofNanos(waitNanos(time)).plusMillis(1);
        Future<?> timer = Threads.schedule(wait, () -> due.complete(null));
        var _ =
                CompletableFuture.anyOf(ended, due)
                        .whenComplete((_, _) -> {
                            timer.cancel(false);
                            task.run();
                        });
    }

    long elapsedNanos() {
        return System.nanoTime() - startNanos;
    }

    /** Ends the exchange like a timeout. */
    void abort() {
        abort.complete(null);
    }

    /** See {@link RevocableBody#tryRevoke}. */
    boolean tryRevoke() {
        return body.tryRevoke();
    }

    /** Also frees the connection of a streamed response that has just begun. */
    @SuppressWarnings(
            "Interruption") // the JDK interrupts nothing, but ends the exchange only if true
    static void cancel(CompletableFuture<HttpResponse<InputStream>> response) {
        response.cancel(true);
        var _ = response.thenAccept(late -> Response.closeUnchecked(late.body()));
    }
}
