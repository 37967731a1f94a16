package coterie.replication.strong.lock;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import coterie.replication.api.Failure;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.strong.register.FencingToken;
import coterie.storage.binary.MalformedException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Checks whether a lock has issued a fencing token. A key keeps its highest token permanently, so a
 * token that a client invented would lock out every real holder. Thread-safe.
 */
public final class FencingTokenValidator {

    private final StrongKeys keys;

    /** The newest token that was seen of each lock; tokens only grow, so it never gets wrong. */
    private final Cache<String, Long> newest =
            Caffeine.newBuilder()
                    .executor(Runnable::run)
                    .maximumSize(LockVersionTimes.MAX_LOCKS)
                    .build();

    /** Of the locks that are kept in these keys. */
    public FencingTokenValidator(StrongKeys keys) {
        this.keys = keys;
    }

    /**
     * Checks a fencing token before a request uses it, and calls exactly one of the listeners.
     *
     * @param given called if the lock has issued the token
     * @param unknown otherwise receives the lock's newest token, or 0 if it was never acquired
     * @param failed called if the lock cannot be read
     */
    public void check(
            FencingToken fence,
            long timeoutNanos,
            Runnable given,
            LongConsumer unknown,
            Consumer<Failure> failed) {
        newest(
                fence,
                timeoutNanos,
                token -> {
                    if (token > 0 && token >= fence.token()) {
                        given.run();
                    } else {
                        unknown.accept(token);
                    }
                },
                failed);
    }

    /**
     * Tells the lock's newest token, or an older one that is at least the fence's; 0 where nobody
     * has ever taken the lock.
     */
    private void newest(
            FencingToken fence, long timeoutNanos, LongConsumer found, Consumer<Failure> failed) {
        Long known = newest.getIfPresent(fence.lock());
        if (known != null && known >= fence.token()) {
            found.accept(known);
            return;
        }
        StrongRequest read =
                new StrongRequest(
                        new LockName(fence.lock()).key(),
                        StrongRequest.Read.READ,
                        null,
                        timeoutNanos);
        keys.strong(
                read,
                outcome -> {
                    try {
                        if (outcome instanceof StrongOutcome.Found lock) {
                            long token = LockState.decode(lock.content()).token();
                            newest.put(fence.lock(), token);
                            found.accept(token);
                        } else if (outcome instanceof Failure failure) {
                            failed.accept(failure);
                        } else {
                            found.accept(0);
                        }
                    } catch (MalformedException e) {
                        failed.accept(LockState.unreadable(e));
                    }
                });
    }
}
