package coterie.client;

import coterie.client.RequestDispatcher.Mode;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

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

    private static final Duration MAX_TTL = Duration.ofHours(1);

    private final ClientView client;
    private final String name;
    private @Nullable String owner;
    private Duration ttl = Duration.ofSeconds(10);
    private Duration wait = Duration.ZERO;
    private Consumer<CoterieException> onLoss = cause -> {};

    LockBuilder(ClientView client, String name) {
        this.client = client;
        this.name = name;
    }

    /**
     * Sets the name that other clients see as the holder. The default contains the process id, and
     * is unique for each acquisition. Only then can the client recognize and release a lease whose
     * response was lost. With your own name, such a lease may last for its ttl.
     */
    public LockBuilder owner(String text) {
        owner = Utf8.requireEncodable(text);
        return this;
    }

    /**
     * Sets the lease duration, after which the lock of a crashed holder expires: from 1 s to 1 h.
     * The default is 10 s.
     */
    public LockBuilder ttl(Duration time) {
        if (time.toSeconds() < 1 || time.toMillis() > MAX_TTL.toMillis()) {
            throw new IllegalArgumentException(
                    "the ttl is " + time + ", but must be from 1 s to 1 h");
        }
        ttl = time;
        return this;
    }

    /**
     * Sets how long to wait for the current holder to release the lock. The wait outlasts outages.
     * By default, the request does not wait.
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

    /**
     * Acquires the lock. Fails with the code {@code locked} if another owner still holds it, or
     * with the last error if the wait ends during an outage. If the call fails or the caller ends
     * it, a lease that it may have obtained is released in the background.
     */
    public CompletableFuture<Lock> acquire() {
        Consumer<CoterieException> callback = onLoss;
        return new Acquisition(lock -> lock.startRenewals(callback)).start();
    }

    CompletableFuture<Lock> acquireWithoutRenewals() {
        return new Acquisition(CompletableFuture::completedFuture).start();
    }

    /** One call, with a copy of the builder's settings. */
    private final class Acquisition {
        private final ClientView view = client.withoutConsistencyHeaders();
        private final WaitingCall<Lock> call = view.waitingUpTo(wait);
        private final Duration lease = ttl;
        private final boolean waits = !wait.isZero();
        private final boolean hasUniqueOwner = owner == null;
        private final String holder =
                owner != null
                        ? owner
                        : "process " + ProcessHandle.current().pid() + " " + UUID.randomUUID();
        private final Function<Lock, CompletableFuture<Lock>> confirm;

        /**
         * The result of the latest request for the lock. Null before it, and if its lease was lost.
         */
        private volatile @Nullable CompletableFuture<Lock> grant;

        /**
         * Stays set, because a request with an unknown outcome can take effect at any later time.
         */
        private volatile boolean mayHaveUnknownLease;

        private volatile @Nullable Lock confirmed;
        private boolean isAbandoned;

        Acquisition(Function<Lock, CompletableFuture<Lock>> confirm) {
            this.confirm = confirm;
        }

        CompletableFuture<Lock> start() {
            CompletableFuture<Lock> result = call.repeat(this::step);
            var _ =
                    result.whenComplete((lock, failure) -> {
                        // The caller may have completed the future, as completeOnTimeout does.
                        if (failure != null || lock == null || !lock.equals(confirmed)) {
                            cleanUp();
                        }
                    });
            return result;
        }

        /**
         * If only the confirmation has failed, a new request would wait for this call's own lease.
         */
        private CompletableFuture<Optional<Lock>> step() {
            CompletableFuture<Lock> granted = grant;
            if (granted == null || granted.isCompletedExceptionally()) {
                granted = Cancellation.compose(releaseUnknownLease(), _ -> request());
            }
            return Cancellation.map(
                    Cancellation.compose(granted, this::confirmOrDiscard),
                    lock -> {
                        confirmed = lock;
                        return Optional.of(lock);
                    });
        }

        private CompletableFuture<Lock> confirmOrDiscard(Lock lock) {
            return Cancellation.recover(
                    confirm.apply(lock),
                    failure -> {
                        if (CoterieException.of(failure).isLockConflict()) {
                            grant = null;
                        }
                        return CompletableFuture.failedFuture(failure);
                    });
        }

        private synchronized CompletableFuture<Lock> request() {
            if (isAbandoned) {
                throw new CancellationException();
            }
            long sentNanos = System.nanoTime();
            CompletableFuture<Response> sent =
                    call.poll(WaitingCall.MAX_NODE_WAIT, this::requestThatWaits);
            // Plain stages, so that a token that arrives during a cancellation reaches the cleanup.
            CompletableFuture<Lock> granted =
                    sent.thenApply(response -> lockOf(response, sentNanos))
                            .whenComplete((lock, failure) -> {
                                if (failure != null
                                        && CoterieException.of(failure).mayHaveApplied()) {
                                    mayHaveUnknownLease = true;
                                }
                            });
            grant = granted;
            CompletableFuture<Lock> result = granted.copy();
            // Otherwise only the response can identify the lease, and it is due soon.
            if (waits || hasUniqueOwner) {
                Cancellation.propagate(result, sent);
            }
            return result;
        }

        private Request requestThatWaits(Duration nodeWait) {
            return Lock.request(
                    "POST",
                    name,
                    Map.of(
                            "owner",
                            holder,
                            "ttl",
                            lease.toMillis() + "ms",
                            "wait",
                            nodeWait.toMillis() + "ms"));
        }

        private Lock lockOf(Response response, long sentNanos) {
            return new Lock(
                    client, name, response.document().path("token").asLong(), lease, sentNanos);
        }

        /**
         * The lease is not adopted, because a node also releases one whose client has disconnected.
         */
        private CompletableFuture<Void> releaseUnknownLease() {
            if (!mayHaveUnknownLease || !hasUniqueOwner) {
                return CompletableFuture.completedFuture(null);
            }
            return Cancellation.compose(
                    view.send(Request.of("GET", Lock.path(name)), Mode.UNQUEUED),
                    response ->
                            response.status() != 404
                                            && response.document()
                                                    .path("owner")
                                                    .asString()
                                                    .equals(holder)
                                    ? lockOf(response, System.nanoTime()).release()
                                    : CompletableFuture.completedFuture(null));
        }

        /** If this fails too, the lease expires by itself. */
        private synchronized void cleanUp() {
            isAbandoned = true;
            CompletableFuture<Lock> granted = grant;
            var _ =
                    granted == null
                            ? releaseUnknownLease()
                            : granted.thenCompose(Lock::release)
                                    .exceptionallyCompose(failure -> releaseUnknownLease());
        }
    }
}
