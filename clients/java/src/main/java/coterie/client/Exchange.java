package coterie.client;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpResponse.ResponseInfo;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * One HTTP request and its response. The thread that waits for it also enforces its timeouts, so it
 * needs no timer. The JDK's own timeout would not cover the body.
 *
 * <p>It uses {@code sendAsync}, because only an interrupt ends {@code send}, and on the
 * application's thread that could hide the application's own interrupt.
 */
final class Exchange {

    private final HttpRequest request;
    private final long startNanos = System.nanoTime();
    private final long timeoutNanos;
    private final long connectTimeoutNanos;
    private final CompletableFuture<HttpResponse<InputStream>> response;
    private final CompletableFuture<?> ended;

    /**
     * Sends the request.
     *
     * @param connectTimeout ends the exchange earlier if its {@link RevocableBody} is still unsent
     * @param isStreamed whether the headers of a successful response complete the exchange
     * @param abort ends the exchange like a timeout when it completes
     */
    Exchange(
            HttpClient http,
            HttpRequest request,
            Duration timeout,
            Duration connectTimeout,
            boolean isStreamed,
            CompletableFuture<Void> abort) {
        this.request = request;
        this.timeoutNanos = TimeUnit.NANOSECONDS.convert(timeout);
        this.connectTimeoutNanos = TimeUnit.NANOSECONDS.convert(connectTimeout);
        // The JDK completes its future in the common pool, which the application may occupy, or on
        // a new thread if there are two cores. It skips that step if the future is already done.
        CompletableFuture<HttpResponse<InputStream>> received = new CompletableFuture<>();
        this.response =
                HttpClients.sendAsync(
                        http,
                        request,
                        info ->
                                BodySubscribers.mapping(
                                        subscriber(info, isStreamed),
                                        body -> {
                                            received.complete(new Received(request, info, body));
                                            return body;
                                        }));
        var _ = received.thenAccept(response::complete);
        this.ended = CompletableFuture.anyOf(abort, response);
    }

    private static BodySubscriber<InputStream> subscriber(ResponseInfo info, boolean isStreamed) {
        return isStreamed && info.statusCode() < 400
                ? BodySubscribers.ofInputStream()
                : BodySubscribers.mapping(BodySubscribers.ofByteArray(), ByteArrayInputStream::new);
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
                    && (elapsedNanos < connectTimeoutNanos || !tryRevoke())) {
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
        boolean wasNotSent = tryRevoke();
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

    private boolean tryRevoke() {
        return request.bodyPublisher().orElse(null) instanceof RevocableBody body
                && body.tryRevoke();
    }

    private record Received(HttpRequest request, ResponseInfo info, InputStream body)
            implements HttpResponse<InputStream> {
        @Override
        public int statusCode() {
            return info.statusCode();
        }

        @Override
        public HttpHeaders headers() {
            return info.headers();
        }

        @Override
        public HttpClient.Version version() {
            return info.version();
        }

        @Override
        public URI uri() {
            return request.uri();
        }

        @Override
        public Optional<HttpResponse<InputStream>> previousResponse() {
            return Optional.empty();
        }

        @Override
        public Optional<SSLSession> sslSession() {
            return Optional.empty();
        }
    }
}
