package coterie.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Acquires a lock that renews itself. {@link Coterie#lock(String)} creates it. Not thread-safe.
 *
 * <pre>{@code
 * try (Lock lock = coterie.lock("report").waitUpTo(Duration.ofMinutes(1)).acquire().join()) {
 *     lock.fenced().strongBucket("reports", Codec.TEXT).put("today", "done").join();
 * }
 * }</pre>
 */
public final class LockBuilder {

    /** The longest wait that a node allows for one request. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(50);

    private final Coterie client;
    private final String name;
    private String owner = "process " + ProcessHandle.current().pid();
    private Duration ttl = Duration.ofSeconds(10);
    private Duration wait = Duration.ZERO;
    private Consumer<CoterieException> onLoss = cause -> {};

    LockBuilder(Coterie client, String name) {
        this.client = client;
        this.name = name;
    }

    /** Sets the name that other clients see as the holder. The default contains the process id. */
    public LockBuilder owner(String text) {
        owner = text;
        return this;
    }

    /**
     * Sets the lease duration, after which the lock of a crashed holder expires: from 1 s to 1 h.
     * The default is 10 s.
     */
    public LockBuilder ttl(Duration time) {
        ttl = time;
        return this;
    }

    /**
     * Sets how long to wait for the current holder to release the lock. By default, the request
     * does not wait.
     */
    public LockBuilder waitUpTo(Duration time) {
        if (time.isNegative()) {
            throw new IllegalArgumentException(
                    "the wait is " + time + ", but must not be negative");
        }
        wait = time;
        return this;
    }

    /**
     * Sets what to do if the lock is lost or cannot be renewed in time. It runs at most once, on a
     * thread of its own, and not after a release.
     */
    public LockBuilder onLoss(Consumer<CoterieException> callback) {
        onLoss = callback;
        return this;
    }

    /** Acquires the lock. Fails with the code {@code locked} if another owner still holds it. */
    public CompletableFuture<Lock> acquire() {
        Consumer<CoterieException> callback = onLoss;
        CompletableFuture<Void> abandoned = new CompletableFuture<>();
        CompletableFuture<Lock> acquired =
                acquireWithin(owner, ttl, wait, abandoned)
                        .thenCompose(lock -> lock.startRenewals(callback));
        CompletableFuture<Lock> result = acquired.copy();
        // If the caller cancels or times out, the lock must be released,
        // or it would be renewed indefinitely.
        var unused =
                result.exceptionallyCompose(failure -> {
                    abandoned.complete(null);
                    return acquired.thenCompose(lock -> lock.release().thenApply(released -> lock));
                });
        return result;
    }

    private CompletableFuture<Lock> acquireWithin(
            String holder, Duration lease, Duration maxWait, CompletableFuture<Void> abandoned) {
        if (maxWait.compareTo(MAX_WAIT) <= 0) {
            return Lock.acquire(client, name, holder, lease, maxWait, abandoned);
        }
        long startNanos = System.nanoTime();
        return Lock.acquire(client, name, holder, lease, MAX_WAIT, abandoned)
                .exceptionallyCompose(failure -> {
                    Duration remainingWait = maxWait.minusNanos(System.nanoTime() - startNanos);
                    return CoterieException.hasCode(failure, "locked")
                                    && !remainingWait.isNegative()
                            ? acquireWithin(holder, lease, remainingWait, abandoned)
                            : CompletableFuture.failedFuture(failure);
                });
    }
}
