package coterie.client;

import java.io.IOException;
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

    final String url;
    final AtomicInteger inFlight = new AtomicInteger();

    private final String base;
    private final Transport transport;
    private volatile @Nullable String expectedCluster;
    private volatile @Nullable String region;
    private final AtomicInteger probes = new AtomicInteger();
    private volatile boolean isIdentified;
    private volatile boolean isSick;
    private volatile boolean isReady = true;
    private volatile @Nullable Long failedAtNanos;
    private volatile @Nullable Long respondedAtNanos;
    private volatile @Nullable Long silentSinceNanos;
    private volatile @Nullable Long probedAtNanos;
    private CompletableFuture<Void> probe = CompletableFuture.completedFuture(null);

    Endpoint(String url, Transport transport) {
        this.url = url.replaceFirst("/$", "");
        this.base = HttpClients.unescapeZone(this.url);
        this.transport = transport;
    }

    /** Marks a discovered address, which another cluster may use now or later. */
    void expectCluster(String id) {
        if (!id.equals(expectedCluster)) {
            region = null;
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
     * last failure. A node names its region only if the id in the probe is its own.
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

    void onFailure() {
        failedAtNanos = System.nanoTime();
    }

    HttpRequest address(HttpRequest.Builder builder, String target) throws IOException {
        builder.uri(HttpClients.uri(base, target));
        String cluster = expectedCluster;
        return (cluster == null ? builder : builder.setHeader("Coterie-Cluster", cluster)).build();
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

    /** A probe has no access token, because a discovered address is not yet known to be a node. */
    private void runProbe(CompletableFuture<Void> done) {
        if (silentSinceNanos == null) {
            silentSinceNanos = System.nanoTime();
        }
        try {
            HttpRequest request = address(HttpClients.newRequest(), "/health/ready");
            onProbed(transport.probe(request, PROBE_TIMEOUT, new CompletableFuture<>()));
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
