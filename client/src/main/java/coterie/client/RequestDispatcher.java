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

    /** How a request differs from the usual one. */
    enum Mode {
        /** Its response is returned as soon as the headers arrive. */
        STREAMED,
        /** It may have been sent before, so no failure means that nothing was done. */
        SENT_BEFORE,
        /** It changes nothing, although its method says otherwise. */
        READ_ONLY,
        /** It has a connection of its own, because it waits at the node or is urgent. */
        UNQUEUED
    }

    /** How long a node that did not respond is skipped. */
    private static final Duration SKIPPED = Duration.ofSeconds(5);

    /** Half of the time for which the cluster remembers a request's id. */
    private static final Duration LONGEST_RETRY = Duration.ofMinutes(5);

    /** A request fails rather than wait longer for a {@code Retry-After}. */
    private static final Duration LONGEST_RETRY_AFTER = Duration.ofMinutes(1);

    /** A long body gets a millisecond more for so many bytes. */
    private static final int BYTES_PER_MILLI = 64;

    /** For so long after a response, a node is not probed again. */
    private static final Duration TRUSTED = Duration.ofSeconds(1);

    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
    private static final Request PROBE = Request.of("GET", "/health/live");

    /** What is known of one node. */
    private static final class Node {
        private final String url;
        private final AtomicInteger inFlight = new AtomicInteger();
        private volatile long skippedUntilNanos = System.nanoTime();
        private volatile long trustedUntilNanos = System.nanoTime();

        Node(String url) {
            this.url = url.replaceFirst("/$", "");
        }
    }

    private final List<Node> nodes;
    private final Transport transport;
    private final int attempts;
    private final boolean probes;
    private final AtomicInteger turn = new AtomicInteger();

    RequestDispatcher(List<String> urls, Transport transport, int attempts, boolean probes) {
        checkUrls(urls);
        this.nodes = urls.stream().map(Node::new).toList();
        this.transport = transport;
        this.probes = probes;
        this.attempts = attempts;
    }

    static void checkUrls(List<String> urls) {
        if (urls.isEmpty()
                || !urls.stream().allMatch(url -> url.matches("https?://[^/?#\\s]+[^?#\\s]*"))) {
            throw new IllegalArgumentException(
                    urls + " must be one or more URLs of the form http://HOST:PORT");
        }
    }

    RequestDispatcher at(String... addresses) {
        String scheme = nodes.get(0).url.replaceFirst("://.*", "://");
        return new RequestDispatcher(
                Stream.of(addresses).map(scheme::concat).toList(), transport, attempts, probes);
    }

    int attempts() {
        return attempts;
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

    private static HttpRequest.Builder message(Request request) {
        byte[] body = request.body();
        HttpRequest.Builder builder =
                HttpRequest.newBuilder(URI.create("http://node" + request.target()));
        // The publisher of arrays would copy all of a long body at once.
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

    private static boolean isFuture(long nanos) {
        return nanos - System.nanoTime() > 0;
    }

    /** One request through all its attempts. One thread at a time uses it. */
    private final class Call {

        private final Request request;
        private final HttpRequest.Builder message;
        private final Duration timeout;
        private final Set<Mode> modes;
        private final boolean isRead;
        private final CompletableFuture<Response> result = new CompletableFuture<>();
        private final CompletableFuture<Void> abort = new CompletableFuture<>();
        private final long lastRetryNanos = System.nanoTime() + LONGEST_RETRY.toNanos();
        private final Map<String, String> failures = new LinkedHashMap<>();
        private final Map<Node, Long> retryAfterNanos = new HashMap<>();
        private int next = turn.getAndIncrement();
        private int made;
        private boolean isInDoubt;

        Call(Request request, Duration timeout, Set<Mode> modes) {
            this.request = request;
            this.message = message(request);
            this.timeout = timeout;
            this.modes = modes;
            this.isRead = request.isRead() || modes.contains(Mode.READ_ONLY);
            this.isInDoubt = modes.contains(Mode.SENT_BEFORE);
            // A write runs to its end, because aborting it would only leave its outcome unknown.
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
                                        0, "closed", "the client is closed", isInDoubt, e)
                                : new CoterieException(
                                        0,
                                        "overloaded",
                                        Transport.MAX_QUEUED
                                                + " requests already wait for a connection",
                                        isInDoubt,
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
                next--;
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

        /** A frozen node must not occupy more than its share of the connections. */
        private Node nextNode() {
            int share = (transport.maxConnections() + nodes.size() - 1) / nodes.size();
            for (int passed = 0; true; passed++) {
                Node node = nodes.get(Math.floorMod(next++, nodes.size()));
                boolean hasRoom = passed >= nodes.size() || node.inFlight.get() < share;
                if ((hasRoom && !isFuture(node.skippedUntilNanos)) || passed == 2 * nodes.size()) {
                    return node;
                }
            }
        }

        private void sendTo(Node node) {
            made++;
            boolean isProbing = needsProbe(node);
            try {
                if (isProbing) {
                    Duration limit = timeout.compareTo(PROBE_TIMEOUT) < 0 ? timeout : PROBE_TIMEOUT;
                    exchange(node, message(PROBE), PROBE.target(), limit, false);
                    isProbing = false;
                }
                Duration limit = timeout.plusMillis(request.body().length / BYTES_PER_MILLI);
                responded(
                        node,
                        exchange(
                                node,
                                message,
                                request.target(),
                                limit,
                                modes.contains(Mode.STREAMED)));
            } catch (IOException | TimeoutException e) {
                if (!abort.isDone()) {
                    failed(node, e, isProbing);
                }
            }
        }

        /** A write that a frozen node has received cannot be sent to the next node. */
        private boolean needsProbe(Node node) {
            return probes
                    && made < Math.min(attempts, nodes.size())
                    && !isRepeatable()
                    && !isFuture(node.trustedUntilNanos);
        }

        private boolean isRepeatable() {
            return isRead || request.isRepeatable();
        }

        private HttpResponse<InputStream> exchange(
                Node node,
                HttpRequest.Builder builder,
                String target,
                Duration limit,
                boolean isStreamed)
                throws IOException, TimeoutException {
            HttpResponse<InputStream> response =
                    transport.exchange(
                            builder.uri(HttpClients.uri(node.url, target)).build(),
                            limit,
                            isStreamed,
                            abort);
            node.trustedUntilNanos = System.nanoTime() + TRUSTED.toNanos();
            return response;
        }

        private void responded(Node node, HttpResponse<InputStream> received) {
            Response response = new Response(received, timeout, isRead, isInDoubt);
            Duration wait = retryAfter(response.header("Retry-After"));
            if (CoterieException.isTransient(response.status())
                    && mayRetry(response.problem())
                    && wait.compareTo(LONGEST_RETRY_AFTER) <= 0) {
                // It concerns this node, so another one may be tried sooner.
                Duration pause = RetryPauses.afterFailure(made);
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

        private void failed(Node node, Exception cause, boolean wasProbe) {
            boolean wasNotSent =
                    wasProbe
                            || cause instanceof ConnectException
                            || cause instanceof HttpConnectTimeoutException
                            || cause instanceof UnknownHostException
                            || (cause instanceof SSLHandshakeException
                                    && FailureText.causedBy(cause, CertificateException.class));
            node.skippedUntilNanos = System.nanoTime() + SKIPPED.toNanos();
            failures.put(node.url, node.url + ": " + FailureText.of(node.url, cause));
            CoterieException silence =
                    CoterieException.unreachable(
                            String.join("; ", failures.values()),
                            cause,
                            isInDoubt || !(wasNotSent || isRead));
            if (mayRetry(silence)) {
                retryIn(RetryPauses.afterFailure(made));
            } else {
                fail(silence);
            }
        }

        private boolean mayRetry(CoterieException failure) {
            isInDoubt = failure.mayHaveApplied();
            return made < attempts && (!isInDoubt || isRepeatable()) && isFuture(lastRetryNanos);
        }

        private void retryIn(Duration pause) {
            var unused = Threads.after(pause, this::enqueue);
        }

        /** Wrapped, so that every stage of the future sees the same kind of failure. */
        private void fail(Throwable failure) {
            Threads.CALLBACKS.execute(
                    () -> result.completeExceptionally(new CompletionException(failure)));
        }
    }
}
