package coterie.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** One URL, and what responses and probes have shown about the node behind it. Thread-safe. */
final class Endpoint {

    static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
    static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);

    /** A node that has been silent for this long after a probe is avoided. */
    private static final Duration SUSPECT_AFTER = Duration.ofMillis(100);

    /** After this long, the requests that it holds are also sent to other nodes. */
    private static final Duration FROZEN_AFTER = Duration.ofSeconds(1);

    /** How long requests are sent alone after a multiplexed one was refused. */
    private static final Duration PAUSE_OF_SHARING = Duration.ofMinutes(1);

    final String url;
    final AtomicInteger inFlight = new AtomicInteger();

    private final String base;
    private final Transport transport;
    private final @Nullable LookupThread lookups;
    private volatile @Nullable String expectedCluster;
    private volatile @Nullable String region;
    private final AtomicInteger probes = new AtomicInteger();
    private volatile boolean isIdentified;
    private volatile boolean isOlderNode;
    private volatile boolean isSick;
    private volatile boolean isReady = true;
    private volatile @Nullable Long failedAtNanos;
    private volatile @Nullable Long respondedAtNanos;
    private volatile @Nullable Long silentSinceNanos;
    private volatile @Nullable Long probedAtNanos;
    private volatile @Nullable Long refusedSharingAtNanos;
    private CompletableFuture<Void> probe = CompletableFuture.completedFuture(null);

    /**
     * @param cluster the cluster's id if the address was discovered, or null if it was given
     */
    Endpoint(String url, Transport transport, @Nullable String cluster) {
        this.url = url.replaceFirst("/$", "");
        this.base = HttpClients.unescapeZone(this.url);
        this.transport = transport;
        this.expectedCluster = cluster;
        this.lookups =
                cluster == null && HttpClients.needsLookups(this.url)
                        ? new LookupThread(transport.http)
                        : null;
    }

    /** Follows a discovered address to the cluster's current id. */
    void expectCluster(String id) {
        if (!id.equals(expectedCluster)) {
            region = null;
            probes.set(0);
            expectedCluster = id;
        }
    }

    boolean isDiscovered() {
        return expectedCluster != null;
    }

    /** Stops using a discovered address, as if its first probe had just failed. */
    void distrust() {
        probedAtNanos = System.nanoTime();
        region = null;
    }

    /**
     * Whether the application gave this URL, or a probe has confirmed the cluster's id since the
     * last failure.
     */
    boolean isTrusted() {
        return !isDiscovered() || (region != null && !hasFailed());
    }

    /** One failed probe proves little, because the node or this process may be starting. */
    boolean seemsUnusable() {
        return region == null && probes.get() >= 3;
    }

    /** Whether the node has ever accepted requests when it was probed. */
    boolean isIdentified() {
        return isIdentified;
    }

    /** Null before a probe, and if a proxy hides the probe's route. */
    @Nullable String region() {
        return region;
    }

    /** Whether a request or probe has failed, and no probe has succeeded since. */
    boolean hasFailed() {
        return failedAtNanos != null;
    }

    boolean hasFailedWithin(Duration time) {
        return isWithin(failedAtNanos, time);
    }

    boolean hasRespondedWithin(Duration time) {
        return isWithin(respondedAtNanos, time);
    }

    /** Whether the node has reported that it is not healthy. */
    boolean isSick() {
        return isSick;
    }

    /** False for a node that is cut off. It still serves sloppy quorums. */
    boolean isReady() {
        return isReady;
    }

    boolean isSuspect() {
        return !isIdentified || isSick || !isReady || isSilentFor(SUSPECT_AFTER);
    }

    boolean isFrozen() {
        return isSilentFor(FROZEN_AFTER);
    }

    private boolean isSilentFor(Duration time) {
        Long since = silentSinceNanos;
        return since != null && !isWithin(since, time);
    }

    private static boolean isWithin(@Nullable Long eventNanos, Duration time) {
        return eventNanos != null && System.nanoTime() - eventNanos < time.toNanos();
    }

    /** A missing header proves nothing, because the response may come from a proxy. */
    void onResponse(HttpResponse<?> response) {
        if (reportsSickness(response)) {
            isSick = true;
        }
        respondedAtNanos = System.nanoTime();
        silentSinceNanos = null;
    }

    private static boolean reportsSickness(HttpResponse<?> response) {
        return !response.headers().firstValue("Coterie-Health").orElse("healthy").equals("healthy");
    }

    boolean isSenderOf(HttpResponse<?> response) {
        return ClusterHeader.isIn(response)
                || (isOlderNode && ClusterHeader.hasCacheRuleOfNode(response));
    }

    /**
     * @param hasSentUnnamed whether a response has just come without the cluster's name. Behind a
     *     load balancer, the check may then reach a newer node than that request did
     */
    void checkLiveness(boolean hasSentUnnamed, Duration timeout, CompletableFuture<Void> abort)
            throws IOException, TimeoutException, InterruptedException {
        HttpResponse<InputStream> response = checkHealth("/health/live", timeout, abort);
        if (transport.acceptsOlderNodes
                && (ClusterHeader.isIn(response)
                        ? hasSentUnnamed
                        : ClusterHeader.isLivenessOfRelease010(response))) {
            isOlderNode = true;
        }
        onResponse(response);
    }

    void onFailure() {
        failedAtNanos = System.nanoTime();
    }

    void onSharingRefused() {
        refusedSharingAtNanos = System.nanoTime();
    }

    boolean acceptsSharing() {
        return !isWithin(refusedSharingAtNanos, PAUSE_OF_SHARING);
    }

    /**
     * Begins an exchange without blocking. Cancelling the result ends it.
     *
     * @param builder has the method, the headers and this body
     * @param isStreamed whether the headers of a successful response complete the exchange
     */
    CompletableFuture<HttpResponse<InputStream>> send(
            HttpRequest.Builder builder, String target, RevocableBody body, boolean isStreamed)
            throws IOException {
        String cluster = expectedCluster;
        if (cluster != null) {
            builder.setHeader(ClusterHeader.NAME, cluster);
            return transport.members.send(
                    new MemberConnections.Destination(base, cluster),
                    () -> address(builder, target),
                    body,
                    isStreamed);
        }
        return lookups == null
                ? HttpClients.send(transport.http, address(builder, target), isStreamed)
                : lookups.send(() -> address(builder, target), isStreamed);
    }

    private HttpRequest address(HttpRequest.Builder builder, String target) throws IOException {
        return builder.uri(HttpClients.uri(base, target)).build();
    }

    /** Exchanges a health check, which has no access token. */
    private HttpResponse<InputStream> checkHealth(
            String path, Duration timeout, CompletableFuture<Void> abort)
            throws IOException, TimeoutException, InterruptedException {
        RevocableBody body = new RevocableBody(new byte[0], true);
        var response = send(HttpClients.newRequest().method("GET", body), path, body, false);
        return new Exchange(response, body, timeout, timeout, abort).await();
    }

    void probeAtMostEvery(Duration interval) {
        if (!isWithin(probedAtNanos, interval)) {
            var _ = probe();
        }
    }

    /** Starts a probe unless one is running. The result fails if the node does not respond. */
    synchronized CompletableFuture<Void> probe() {
        if (probe.isDone()) {
            CompletableFuture<Void> started = new CompletableFuture<>();
            Threads.REQUESTS.execute(() -> runProbe(started));
            probedAtNanos = System.nanoTime();
            probe = started;
            probes.incrementAndGet();
        }
        return probe;
    }

    private void runProbe(CompletableFuture<Void> done) {
        if (silentSinceNanos == null) {
            silentSinceNanos = System.nanoTime();
        }
        try {
            onProbed(checkHealth("/health/ready", PROBE_TIMEOUT, new CompletableFuture<>()));
            done.complete(null);
        } catch (IOException
                | TimeoutException
                | InterruptedException
                | RuntimeException
                | Error e) {
            onFailure();
            done.completeExceptionally(e);
        }
    }

    /** A node that is not ready names its region only if it accepts requests. */
    private void onProbed(HttpResponse<?> response) {
        String reportedRegion = response.headers().firstValue("Coterie-Region").orElse(null);
        boolean isUnavailable = CoterieException.isTransient(response.statusCode());
        if (isUnavailable && reportedRegion == null) {
            onFailure();
        } else {
            region = reportedRegion;
            isReady = !isUnavailable;
            isSick = reportsSickness(response);
            isIdentified = true;
            failedAtNanos = null;
        }
        onResponse(response);
    }
}
