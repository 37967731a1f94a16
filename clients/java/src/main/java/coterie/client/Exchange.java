package coterie.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One HTTP request and its response. The thread that waits for it also enforces its timeouts, so it
 * needs no timer. The JDK's own timeout would not cover the body.
 */
final class Exchange {

    private final RevocableBody body;
    private final long startNanos = System.nanoTime();
    private final long timeoutNanos;
    private final long connectTimeoutNanos;
    private final CompletableFuture<HttpResponse<InputStream>> response;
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
        long elapsedNanos = System.nanoTime() - startNanos;
        long limitNanos =
                elapsedNanos < connectTimeoutNanos
                        ? Math.min(connectTimeoutNanos, timeoutNanos)
                        : timeoutNanos;
        try {
            ended.get(Math.min(time.toNanos(), limitNanos - elapsedNanos), TimeUnit.NANOSECONDS);
            if (response.isDone()) {
                return response.get();
            }
        } catch (TimeoutException stillInFlight) {
            elapsedNanos = System.nanoTime() - startNanos;
            if (elapsedNanos < timeoutNanos
                    && (elapsedNanos < connectTimeoutNanos || !body.tryRevoke())) {
                return null;
            }
        } catch (InterruptedException e) {
            cancel();
            throw e;
        } catch (ExecutionException | CancellationException e) {
            throw e.getCause() instanceof IOException failure
                    ? failure
                    : new IOException(e.getMessage(), e);
        }
        boolean wasNotSent = body.tryRevoke();
        cancel();
        if (wasNotSent) {
            throw new HttpConnectTimeoutException("the request was not sent in time");
        }
        throw new TimeoutException();
    }

    /** Also frees the connection of a streamed response that has just begun. */
    @SuppressWarnings(
            "Interruption") // the JDK interrupts nothing, but ends the exchange only if true
    private void cancel() {
        response.cancel(true);
        var _ = response.thenAccept(late -> Response.closeUnchecked(late.body()));
    }
}
