package coterie.client;

import coterie.client.internal.FailureText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/** Sends requests to the nodes in rotation, and retries them where that is safe. */
final class RequestDispatcher {

    /** Flags that change how a request is sent or retried. */
    enum Mode {
        /** The response is returned as soon as the headers arrive. */
        STREAMED,
        /**
         * The request may have been sent before, so it may have taken effect even if this call
         * fails.
         */
        SENT_BEFORE,
        /** The request changes nothing, although its HTTP method is that of a write. */
        READ_ONLY,
        /** The request bypasses the connection limit, because it is a long poll or is urgent. */
        UNQUEUED
    }

    /** How long a node that did not respond is skipped. */
    private static final Duration FAILED_NODE_SKIP_DURATION = Duration.ofSeconds(5);

    /**
     * How long a request is retried at most: half of the time for which the cluster deduplicates
     * request ids.
     */
    private static final Duration MAX_RETRY_WINDOW = Duration.ofMinutes(5);

    /** A request fails rather than wait longer for a {@code Retry-After}. */
    private static final Duration MAX_RETRY_AFTER = Duration.ofMinutes(1);

    /** The timeout grows by one millisecond per this many bytes of request body. */
    private static final int MIN_UPLOAD_BYTES_PER_MILLI = 64;

    /** A node that has responded within this interval is not probed. */
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);

    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
    private static final Request PROBE = Request.of("GET", "/health/live");

    /** The load and health of one node. */
    private static final class Node {
        private final String url;
        private final AtomicInteger inFlight = new AtomicInteger();
        private volatile long skippedUntilNanos = System.nanoTime();
        private volatile long nextProbeNanos = System.nanoTime();

        Node(String url) {
            this.url = url.replaceFirst("/$", "");
        }
    }

    private final List<Node> nodes;
    private final Transport transport;
    private final int maxAttempts;
    private final boolean probesBeforeWrites;
    private final AtomicInteger roundRobinIndex = new AtomicInteger();

    RequestDispatcher(
            List<String> urls, Transport transport, int maxAttempts, boolean probesBeforeWrites) {
        checkUrls(urls);
        this.nodes = urls.stream().map(Node::new).toList();
        this.transport = transport;
        this.probesBeforeWrites = probesBeforeWrites;
        this.maxAttempts = maxAttempts;
    }

    static void checkUrls(List<String> urls) {
        if (urls.isEmpty()
                || !urls.stream().allMatch(url -> url.matches("https?://[^/?#\\s]+[^?#\\s]*"))) {
            throw new IllegalArgumentException(
                    urls + " must be one or more URLs of the form http://HOST:PORT");
        }
    }

    RequestDispatcher withAddresses(String... addresses) {
        String scheme = nodes.get(0).url.replaceFirst("://.*", "://");
        return new RequestDispatcher(
                Stream.of(addresses).map(scheme::concat).toList(),
                transport,
                maxAttempts,
                probesBeforeWrites);
    }

    int attempts() {
        return maxAttempts;
    }

    void close() {
        transport.close();
    }

    /**
     * @throws IllegalArgumentException if HTTP cannot carry the request's target or a header
     */
    CompletableFuture<Response> send(Request request, Duration timeout, Set<Mode> modes) {
        Call call = new Call(request, timeout, modes);
        call.enqueue();
        return call.result;
    }

    private static HttpRequest.Builder toHttpRequest(Request request) {
        byte[] body = request.body();
        HttpRequest.Builder builder =
                HttpRequest.newBuilder(URI.create("http://node" + request.target()));
        // BodyPublishers.ofByteArray would copy a large body all at once.
        builder.method(
                request.method(),
                body.length == 0
                        ? BodyPublishers.noBody()
                        : BodyPublishers.fromPublisher(
                                BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body)),
                                body.length));
        request.headers().forEach(builder::header);
        return builder;
    }

    private static boolean isInFuture(long nanos) {
        return nanos - System.nanoTime() > 0;
    }

    /** The state of one request across all its attempts. Only one thread uses it at a time. */
    private final class Call {

        private final Request request;
        private final HttpRequest.Builder httpRequest;
        private final Duration timeout;
        private final Set<Mode> modes;
        private final boolean isRead;
        private final CompletableFuture<Response> result = new CompletableFuture<>();
        private final CompletableFuture<Void> abort = new CompletableFuture<>();
        private final long retryDeadlineNanos = System.nanoTime() + MAX_RETRY_WINDOW.toNanos();
        private final Map<String, String> failures = new LinkedHashMap<>();
        private final Map<Node, Long> retryAfterNanos = new HashMap<>();
        private int nextNodeIndex = roundRobinIndex.getAndIncrement();
        private int attemptsMade;
        private boolean mayHaveApplied;

        Call(Request request, Duration timeout, Set<Mode> modes) {
            this.request = request;
            this.httpRequest = toHttpRequest(request);
            this.timeout = timeout;
            this.modes = modes;
            this.isRead = request.isRead() || modes.contains(Mode.READ_ONLY);
            this.mayHaveApplied = modes.contains(Mode.SENT_BEFORE);
            // Only reads and unqueued requests are aborted on cancellation. Aborting another write
            // would just leave its outcome unknown.
            if (isRead || modes.contains(Mode.UNQUEUED)) {
                var unused = result.whenComplete((response, failure) -> abort.complete(null));
            }
        }

        void enqueue() {
            try {
                transport.execute(this::attempt, !modes.contains(Mode.UNQUEUED));
            } catch (RejectedExecutionException e) {
                fail(
                        transport.isClosed()
                                ? new CoterieException(
                                        0, "closed", "the client is closed", mayHaveApplied, e)
                                : new CoterieException(
                                        0,
                                        "overloaded",
                                        Transport.MAX_QUEUED
                                                + " requests already wait for a connection",
                                        mayHaveApplied,
                                        e));
            }
        }

        private void attempt() {
            if (abort.isDone()) {
                return;
            }
            Node node = nextNode();
            long waitNanos =
                    retryAfterNanos.getOrDefault(node, System.nanoTime()) - System.nanoTime();
            if (waitNanos > 0) {
                nextNodeIndex--;
                retryIn(Duration.ofNanos(waitNanos).plusMillis(1));
                return;
            }
            node.inFlight.incrementAndGet();
            try {
                sendTo(node);
            } catch (RuntimeException | Error e) {
                fail(e);
            } finally {
                node.inFlight.decrementAndGet();
            }
        }

        /**
         * Picks the next node in rotation. It prefers nodes that have not failed recently and use
         * less than their share of the connections, so that an unresponsive node cannot occupy them
         * all.
         */
        private Node nextNode() {
            int connectionsPerNode = (transport.maxConnections() + nodes.size() - 1) / nodes.size();
            for (int skipped = 0; true; skipped++) {
                Node node = nodes.get(Math.floorMod(nextNodeIndex++, nodes.size()));
                boolean hasCapacity =
                        skipped >= nodes.size() || node.inFlight.get() < connectionsPerNode;
                if ((hasCapacity && !isInFuture(node.skippedUntilNanos))
                        || skipped == 2 * nodes.size()) {
                    return node;
                }
            }
        }

        private void sendTo(Node node) {
            attemptsMade++;
            boolean isProbing = needsProbe(node);
            try {
                if (isProbing) {
                    Duration attemptTimeout =
                            timeout.compareTo(PROBE_TIMEOUT) < 0 ? timeout : PROBE_TIMEOUT;
                    exchange(node, toHttpRequest(PROBE), PROBE.target(), attemptTimeout, false);
                    isProbing = false;
                }
                Duration attemptTimeout =
                        timeout.plusMillis(request.body().length / MIN_UPLOAD_BYTES_PER_MILLI);
                onResponse(
                        node,
                        exchange(
                                node,
                                httpRequest,
                                request.target(),
                                attemptTimeout,
                                modes.contains(Mode.STREAMED)));
            } catch (IOException | TimeoutException e) {
                if (!abort.isDone()) {
                    onFailure(node, e, isProbing);
                }
            }
        }

        /**
         * Non-idempotent writes are preceded by a probe, because once an unresponsive node has
         * received one, it cannot be retried on another node.
         */
        private boolean needsProbe(Node node) {
            return probesBeforeWrites
                    && attemptsMade < Math.min(maxAttempts, nodes.size())
                    && !isIdempotent()
                    && !isInFuture(node.nextProbeNanos);
        }

        private boolean isIdempotent() {
            return isRead || request.isIdempotent();
        }

        private HttpResponse<InputStream> exchange(
                Node node,
                HttpRequest.Builder builder,
                String target,
                Duration attemptTimeout,
                boolean isStreamed)
                throws IOException, TimeoutException {
            HttpResponse<InputStream> response =
                    transport.exchange(
                            builder.uri(HttpClients.uri(node.url, target)).build(),
                            attemptTimeout,
                            isStreamed,
                            abort);
            node.nextProbeNanos = System.nanoTime() + PROBE_INTERVAL.toNanos();
            return response;
        }

        private void onResponse(Node node, HttpResponse<InputStream> httpResponse) {
            Response response = new Response(httpResponse, timeout, isRead, mayHaveApplied);
            Duration wait = retryAfter(response.header("Retry-After"));
            if (CoterieException.isTransient(response.status())
                    && recordFailureAndCheckRetry(response.problem())
                    && wait.compareTo(MAX_RETRY_AFTER) <= 0) {
                // Retry-After applies only to this node, so another node may be tried sooner.
                Duration pause = RetryPauses.afterFailure(attemptsMade);
                if (!wait.isZero()) {
                    retryAfterNanos.put(node, System.nanoTime() + wait.plus(pause).toNanos());
                }
                retryIn(pause);
            } else {
                Threads.CALLBACKS.execute(() -> {
                    if (!result.complete(response)) {
                        response.discard();
                    }
                });
            }
        }

        private Duration retryAfter(@Nullable String seconds) {
            return seconds != null && seconds.matches("[0-9]{1,9}")
                    ? Duration.ofSeconds(Long.parseLong(seconds))
                    : Duration.ZERO;
        }

        private void onFailure(Node node, Exception cause, boolean wasProbe) {
            boolean wasNotSent =
                    wasProbe
                            || cause instanceof ConnectException
                            || cause instanceof HttpConnectTimeoutException
                            || cause instanceof UnknownHostException
                            || (cause instanceof SSLHandshakeException
                                    && FailureText.causedBy(cause, CertificateException.class));
            node.skippedUntilNanos = System.nanoTime() + FAILED_NODE_SKIP_DURATION.toNanos();
            failures.put(node.url, node.url + ": " + FailureText.of(node.url, cause));
            CoterieException unreachable =
                    CoterieException.unreachable(
                            String.join("; ", failures.values()),
                            cause,
                            mayHaveApplied || !(wasNotSent || isRead));
            if (recordFailureAndCheckRetry(unreachable)) {
                retryIn(RetryPauses.afterFailure(attemptsMade));
            } else {
                fail(unreachable);
            }
        }

        private boolean recordFailureAndCheckRetry(CoterieException failure) {
            mayHaveApplied = failure.mayHaveApplied();
            return attemptsMade < maxAttempts
                    && (!mayHaveApplied || isIdempotent())
                    && isInFuture(retryDeadlineNanos);
        }

        private void retryIn(Duration pause) {
            var unused = Threads.schedule(pause, this::enqueue);
        }

        /**
         * Wraps the failure in a CompletionException, so that the future and its dependent stages
         * report the same exception type.
         */
        private void fail(Throwable failure) {
            Threads.CALLBACKS.execute(
                    () -> result.completeExceptionally(new CompletionException(failure)));
        }
    }
}
