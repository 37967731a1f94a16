package coterie.client;

import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * Begins the exchanges with a URL that has a host name. The JDK looks that name up for each
 * request, and nothing can interrupt it. A silent name server thus blocks only this thread, and the
 * callers keep their timeouts. Thread-safe.
 */
final class LookupThread {

    private final ThreadPoolExecutor thread = Threads.fixedPool("coterie-lookup", 1);
    private final HttpClient http;

    LookupThread(HttpClient http) {
        this.http = http;
        HttpClients.expectLookups(http);
    }

    /** Like {@link HttpClients#send}, but never blocks. */
    CompletableFuture<HttpResponse<InputStream>> send(
            Callable<HttpRequest> request, boolean isStreamed) {
        CompletableFuture<HttpResponse<InputStream>> result = new CompletableFuture<>();
        Runnable begin =
                () -> {
                    try {
                        relay(HttpClients.send(http, request.call(), isStreamed), result);
                    } catch (Exception | Error e) {
                        result.completeExceptionally(e);
                    }
                };
        thread.execute(begin);
        onFailure(result, () -> thread.remove(begin));
        return result;
    }

    @SuppressWarnings(
            "Interruption") // the JDK interrupts nothing, but ends the exchange only if true
    private static void relay(
            CompletableFuture<HttpResponse<InputStream>> sent,
            CompletableFuture<HttpResponse<InputStream>> result) {
        onFailure(result, () -> sent.cancel(true));
        var _ =
                sent.whenComplete((response, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(failure);
                    } else if (!result.complete(response)) {
                        Response.closeUnchecked(response.body());
                    }
                });
    }

    private static void onFailure(CompletableFuture<?> future, Runnable action) {
        var _ =
                future.whenComplete((_, failure) -> {
                    if (failure != null) {
                        action.run();
                    }
                });
    }
}
