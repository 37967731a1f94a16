package coterie.cli.data.lock;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.ResponseJson;
import coterie.cli.api.UnreachableException;
import coterie.cli.options.KeyParameters;
import coterie.replication.transport.ElapsedTime;
import coterie.text.Quantities;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;

/**
 * A distributed lock held by this process. Its TTL is measured from when the last successful
 * request was sent, because other clients measure it from when that request took effect.
 * Thread-safe.
 */
final class HeldLock {

    private static final int CONFLICT = 409;

    /** The wait of one request. A node that freezes meanwhile is noticed only after it. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);

    /** What a request may take beyond its wait. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

    /** The result of a successful lock request, and the time at which the request was sent. */
    private record Grant(long token, long ttlNanos, long sentNanos) {}

    private final ApiClient client;
    private final String path;
    private volatile Grant last;
    private volatile boolean isLost;

    private HeldLock(ApiClient client, String path, Grant first) {
        this.client = client;
        this.path = path;
        this.last = first;
    }

    /**
     * Takes a lock. Until the wait is over, a failed request is repeated at the next node.
     *
     * @throws ProblemException or {@link UnreachableException} if the lock cannot be acquired
     */
    static HeldLock take(ApiClient client, String name, String owner, String ttl, Duration wait)
            throws InterruptedException {
        String path = "/v1/locks/" + KeyParameters.encoded(name);
        long end = ElapsedTime.nanos() + wait.toNanos();
        boolean hasWarned = false;
        HeldLock lock = null;
        while (true) {
            long sent = ElapsedTime.nanos();
            Duration left = Duration.ofNanos(Math.clamp(end - sent, 0, LONGEST_WAIT.toNanos()));
            try {
                if (lock == null) {
                    ApiClient.ApiResponse answer =
                            send(
                                    client.withTimeout(left.plus(REQUEST_TIMEOUT)),
                                    "POST",
                                    path,
                                    Map.of(
                                            "owner",
                                            owner,
                                            "ttl",
                                            ttl,
                                            "wait",
                                            left.toMillis() + "ms"));
                    if (answer.status() == CONFLICT && end - ElapsedTime.nanos() > 0) {
                        continue;
                    }
                    lock = new HeldLock(client, path, grant(answer.successful(), sent));
                }
                // A wait has used up some of the lock's time, or all of it.
                if (lock.duty() == LockAction.NOTHING || lock.renew()) {
                    return lock;
                }
                lock = null;
            } catch (ProblemException | UnreachableException e) {
                if (left.isZero()
                        || (e instanceof ProblemException problem && problem.isRejection())) {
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
        byte[] body =
                JsonMapper.builder()
                        .build()
                        .valueToTree(document)
                        .toString()
                        .getBytes(StandardCharsets.UTF_8);
        return client.request(method, path, Map.of("Content-Type", "application/json"), body);
    }

    private static Grant grant(ApiClient.ApiResponse answer, long sentNanos) {
        JsonNode document = ResponseJson.parse(answer.body());
        if (!document.has("token") || !document.has("ttl")) {
            throw ProblemException.badResponse("the response has no fencing token", null);
        }
        return new Grant(
                document.path("token").asLong(),
                Quantities.time(document.path("ttl").asText()).toNanos(),
                sentNanos);
    }

    long token() {
        return last.token();
    }

    long ttlNanos() {
        return last.ttlNanos();
    }

    /** The time since the last successful request was sent. */
    long ageNanos() {
        return ElapsedTime.nanos() - last.sentNanos();
    }

    LockAction duty() {
        Grant grant = last;
        return LockAction.of(ElapsedTime.nanos() - grant.sentNanos(), grant.ttlNanos(), isLost);
    }

    /**
     * Lets the lock's time begin again. Returns false where it is lost.
     *
     * @throws ProblemException or {@link UnreachableException} where nobody can tell
     */
    boolean renew() {
        long sent = ElapsedTime.nanos();
        ApiClient.ApiResponse answer = send(client, "PUT", path, Map.of("token", token()));
        if (answer.status() == CONFLICT) {
            isLost = true;
            return false;
        }
        extend(grant(answer.successful(), sent));
        return true;
    }

    private synchronized void extend(Grant grant) {
        if (grant.sentNanos() - last.sentNanos() > 0) {
            last = grant;
        }
    }

    /** Gives the lock back, unless it is lost. */
    void release() {
        ApiClient.ApiResponse answer =
                client.request("DELETE", path + "?token=" + token(), Map.of(), null);
        if (answer.status() != CONFLICT) {
            answer.successful();
        }
    }
}
