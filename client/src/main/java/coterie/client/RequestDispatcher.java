package coterie.client;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscribers;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;

/** Sends requests to the nodes in round-robin order, and retries them when that is safe. */
final class RequestDispatcher {

    /** How long a node that did not answer is passed over. */
    private static final Duration SHUNNED = Duration.ofSeconds(5);

    /** Half of the time for which the cluster remembers a request's id. */
    private static final Duration LONGEST_RETRY = Duration.ofMinutes(5);

    /** A long body gets a millisecond more for so many bytes. */
    private static final int BYTES_PER_MILLI = 64;

    /** For so long after a response, a node is not probed again. */
    private static final Duration TRUSTED = Duration.ofSeconds(1);

    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
    private static final Request PROBE = Request.of("GET", "/health/live");

    private final List<String> urls;
    private final HttpClient http;
    private final int attempts;
    private final boolean probes;
    private final AtomicInteger turn = new AtomicInteger();
    private final Map<String, Long> silentSinceNanos = new ConcurrentHashMap<>();
    private final Map<String, Long> respondedAtNanos = new ConcurrentHashMap<>();

    RequestDispatcher(List<String> urls, HttpClient http, int attempts, boolean probes) {
        if (urls.isEmpty()
                || !urls.stream().allMatch(url -> url.matches("https?://[^/?#\\s]+[^?#\\s]*"))) {
            throw new IllegalArgumentException(
                    urls + " must be one or more URLs of the form http://HOST:PORT");
        }
        this.urls = urls.stream().map(url -> url.replaceFirst("/$", "")).toList();
        this.http = http;
        this.probes = probes;
        this.attempts = attempts;
    }

    RequestDispatcher at(String... addresses) {
        String scheme = urls.get(0).replaceFirst("://.*", "://");
        return new RequestDispatcher(
                Stream.of(addresses).map(scheme::concat).toList(), http, attempts, probes);
    }

    CompletableFuture<Response> send(
            Request request, Duration timeout, boolean streams, boolean wasSent) {
        return new Call(request, timeout, streams, wasSent).attempt();
    }

    /**
     * Done after a random pause that grows with the attempts, so that clients do not come back
     * together.
     */
    static CompletableFuture<Void> pause(int attempt) {
        long most = 25L << Math.min(attempt, 6);
        return CompletableFuture.runAsync(
                () -> {},
                CompletableFuture.delayedExecutor(
                        ThreadLocalRandom.current().nextLong(most / 2, most),
                        TimeUnit.MILLISECONDS));
    }

    /** One request, across all its attempts. */
    private final class Call {

        private final Request request;
        private final Duration timeout;
        private final boolean streams;
        private final Instant lastRetry = Instant.now().plus(LONGEST_RETRY);
        private final Map<String, String> failures = new LinkedHashMap<>();
        private int node = turn.getAndIncrement();
        private int made;
        private boolean isInDoubt;

        Call(Request request, Duration timeout, boolean streams, boolean wasSent) {
            this.isInDoubt = wasSent;
            this.request = request;
            this.timeout = timeout;
            this.streams = streams;
        }

        @SuppressWarnings("FutureReturnValueIgnored") // the inner future is unwrapped at once
        CompletableFuture<Response> attempt() {
            made++;
            String url = nextUrl();
            if (!needsProbe(url)) {
                return sendTo(url);
            }
            Duration limit = timeout.compareTo(PROBE_TIMEOUT) < 0 ? timeout : PROBE_TIMEOUT;
            return exchange(url, PROBE, limit, false)
                    .handle((answer, failure) ->
                            failure == null ? sendTo(url) : failed(url, failure, true))
                    .thenCompose(Function.identity());
        }

        /** A write that a frozen node has received cannot be sent to the next node. */
        private boolean needsProbe(String url) {
            Long responded = respondedAtNanos.get(url);
            return probes
                    && made < Math.min(attempts, urls.size())
                    && !request.isRepeatable()
                    && (responded == null || System.nanoTime() - responded > TRUSTED.toNanos());
        }

        @SuppressWarnings("FutureReturnValueIgnored") // the inner future is unwrapped at once
        private CompletableFuture<Response> sendTo(String url) {
            return exchange(url, request, timeout, streams)
                    .handle((answer, failure) ->
                            failure == null ? answered(answer) : failed(url, failure, false))
                    .thenCompose(Function.identity());
        }

        private String nextUrl() {
            for (int passed = 0; true; passed++) {
                String url = urls.get(Math.floorMod(node++, urls.size()));
                Long since = silentSinceNanos.get(url);
                if (since == null
                        || System.nanoTime() - since > SHUNNED.toNanos()
                        || passed == urls.size()) {
                    return url;
                }
            }
        }

        private CompletableFuture<HttpResponse<InputStream>> exchange(
                String url, Request message, Duration limit, boolean isStreamed) {
            byte[] body = message.body();
            HttpRequest.Builder builder;
            try {
                builder = HttpRequest.newBuilder(HttpClients.uri(url, message.target()));
            } catch (IOException e) {
                return CompletableFuture.failedFuture(e);
            }
            // The publisher of arrays would copy all of a long body at once.
            builder.method(
                    message.method(),
                    body.length == 0
                            ? BodyPublishers.noBody()
                            : BodyPublishers.fromPublisher(
                                    BodyPublishers.ofInputStream(
                                            () -> new ByteArrayInputStream(body)),
                                    body.length));
            message.headers().forEach(builder::header);
            CompletableFuture<HttpResponse<InputStream>> sent =
                    http.sendAsync(
                            builder.build(),
                            head ->
                                    isStreamed && head.statusCode() < 400
                                            ? BodySubscribers.ofInputStream()
                                            : BodySubscribers.mapping(
                                                    BodySubscribers.ofByteArray(),
                                                    ByteArrayInputStream::new));
            // The JDK's own time-out ends with the answer's head.
            return sent.copy()
                    .orTimeout(
                            limit.toMillis() + body.length / BYTES_PER_MILLI, TimeUnit.MILLISECONDS)
                    .whenComplete((answer, failure) -> {
                        if (failure != null) {
                            sent.cancel(true);
                        } else {
                            respondedAtNanos.put(url, System.nanoTime());
                        }
                    });
        }

        private CompletableFuture<Response> answered(HttpResponse<InputStream> answer) {
            Response response = new Response(answer, timeout, request.isRead(), isInDoubt);
            boolean mayPass =
                    response.status() == 429
                            || (response.status() >= 502 && response.status() <= 504);
            return mayPass && mayRetry(response.problem())
                    ? retry()
                    : CompletableFuture.completedFuture(response);
        }

        private CompletableFuture<Response> failed(
                String url, Throwable failure, boolean wasProbe) {
            Throwable cause =
                    failure instanceof CompletionException
                            ? Objects.requireNonNullElse(failure.getCause(), failure)
                            : failure;
            boolean wasNotSent =
                    wasProbe
                            || cause instanceof ConnectException
                            || cause instanceof HttpConnectTimeoutException
                            || cause instanceof UnknownHostException
                            || (cause instanceof SSLHandshakeException
                                    && CoterieException.causedBy(
                                            cause, CertificateException.class));
            silentSinceNanos.put(url, System.nanoTime());
            failures.put(url, url + ": " + FailureText.of(url, cause));
            CoterieException silence =
                    CoterieException.unreachable(
                            String.join("; ", failures.values()),
                            cause,
                            isInDoubt || !(wasNotSent || request.isRead()));
            return mayRetry(silence) ? retry() : CompletableFuture.failedFuture(silence);
        }

        private boolean mayRetry(CoterieException failure) {
            isInDoubt = failure.mayHaveApplied();
            return made < attempts
                    && (!isInDoubt || request.isRepeatable())
                    && Instant.now().isBefore(lastRetry);
        }

        private CompletableFuture<Response> retry() {
            return pause(made).thenCompose(paused -> attempt());
        }
    }
}
