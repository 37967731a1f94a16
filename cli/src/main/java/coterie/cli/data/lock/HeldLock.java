package coterie.cli.data.lock;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.options.KeyParameters;
import coterie.cluster.transport.ElapsedTime;
import coterie.http.protocol.Json;
import coterie.text.Quantities;
import java.time.Duration;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * A distributed lock held by this process. The TTL is measured from when the last successful
 * request was sent. Other clients measure it from when that request took effect, which is later, so
 * the lock always expires here first. Thread-safe.
 */
final class HeldLock {

    private static final int CONFLICT = 409;

    /** Limits each long poll, because a frozen node is detected only when the request times out. */
    private static final Duration MAX_WAIT_PER_REQUEST = Duration.ofSeconds(10);

    /** The time that a request may take in addition to waiting for the lock. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

    /** The result of a successful lock request, and the time at which the request was sent. */
    private record Grant(long token, long ttlNanos, long sentNanos) {}

    private final ApiClient client;
    private final String path;
    private volatile Grant latestGrant;
    private volatile boolean isLost;

    private HeldLock(ApiClient client, String path, Grant grant) {
        this.client = client;
        this.path = path;
        this.latestGrant = grant;
    }

    /**
     * Acquires a lock. Until the wait is over, a failed request is retried at the next node.
     *
     * @throws RequestException if the lock cannot be acquired
     */
    static HeldLock acquire(ApiClient client, String name, String owner, String ttl, Duration wait)
            throws InterruptedException {
        String path = "/v1/locks/" + KeyParameters.percentEncode(name);
        long deadlineNanos = ElapsedTime.nanos() + wait.toNanos();
        boolean hasWarned = false;
        HeldLock lock = null;
        while (true) {
            long sentNanos = ElapsedTime.nanos();
            Duration requestWait =
                    Duration.ofNanos(
                            Math.clamp(
                                    deadlineNanos - sentNanos, 0, MAX_WAIT_PER_REQUEST.toNanos()));
            try {
                if (lock == null) {
                    ApiClient.ApiResponse response =
                            send(
                                    client.withTimeout(requestWait.plus(REQUEST_TIMEOUT)),
                                    "POST",
                                    path,
                                    Map.of(
                                            "owner",
                                            owner,
                                            "ttl",
                                            ttl,
                                            "wait",
                                            requestWait.toMillis() + "ms"));
                    if (response.status() == CONFLICT && deadlineNanos - ElapsedTime.nanos() > 0) {
                        continue;
                    }
                    if (response.status() == CONFLICT && !wait.isZero()) {
                        String time = Quantities.formatDuration(wait.toMillis());
                        throw ProblemException.of(response)
                                .withSuffix("; the wait of " + time + " ran out");
                    }
                    lock = new HeldLock(client, path, parseGrant(response, sentNanos));
                }
                // The TTL counts from when the request was sent,
                // so a long wait requires an immediate renewal.
                if (lock.dueAction() == LockAction.NOTHING || lock.renew()) {
                    return lock;
                }
                lock = null;
            } catch (RequestException e) {
                if (requestWait.isZero() || e.isNonRetryable()) {
                    throw e;
                }
                if (!hasWarned) {
                    System.err.println("coterie: warning: still waiting after: " + e.getMessage());
                    hasWarned = true;
                }
                Thread.sleep(RETRY_PAUSE);
            }
        }
    }

    private static ApiClient.ApiResponse send(
            ApiClient client, String method, String path, Map<String, ?> document) {
        return client.request(
                method, path, Map.of("Content-Type", "application/json"), Json.bytes(document));
    }

    private static Grant parseGrant(ApiClient.ApiResponse response, long sentNanos) {
        JsonNode document = response.json();
        if (!document.has("token") || !document.has("ttl")) {
            throw ProblemException.badResponse("the response has no fencing token", null);
        }
        return new Grant(
                document.path("token").asLong(),
                Quantities.parseDuration(document.path("ttl").asString()).toNanos(),
                sentNanos);
    }

    long fencingToken() {
        return latestGrant.token();
    }

    long ttlNanos() {
        return latestGrant.ttlNanos();
    }

    /** The time since the last successful request was sent. */
    long nanosSinceRenewal() {
        return ElapsedTime.nanos() - latestGrant.sentNanos();
    }

    LockAction dueAction() {
        Grant grant = latestGrant;
        return LockAction.of(ElapsedTime.nanos() - grant.sentNanos(), grant.ttlNanos(), isLost);
    }

    /**
     * Restarts the TTL. Returns false if the lock is lost.
     *
     * @throws RequestException if the outcome is unknown
     */
    boolean renew() {
        long sentNanos = ElapsedTime.nanos();
        ApiClient.ApiResponse response = send(client, "PUT", path, Map.of("token", fencingToken()));
        if (response.status() == CONFLICT) {
            isLost = true;
            return false;
        }
        extend(parseGrant(response, sentNanos));
        return true;
    }

    private synchronized void extend(Grant grant) {
        if (grant.sentNanos() - latestGrant.sentNanos() > 0) {
            latestGrant = grant;
        }
    }

    /** Releases the lock. It is not an error if the lock was already lost. */
    void release() {
        ApiClient.ApiResponse response =
                client.request("DELETE", path + "?token=" + fencingToken(), Map.of(), null);
        if (response.status() != CONFLICT) {
            response.requireSuccess();
        }
    }
}
