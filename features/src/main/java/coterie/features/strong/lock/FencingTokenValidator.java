package coterie.features.strong.lock;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.register.FencingToken;
import coterie.storage.binary.MalformedException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Checks whether a lock has issued a fencing token. A key keeps its highest token permanently, so a
 * token that a client invented would lock out every real holder. Thread-safe.
 */
public final class FencingTokenValidator {

    private final StrongKeys keys;

    /**
     * The newest known token of each lock. Tokens only increase, so an entry is always a valid
     * lower bound.
     */
    private final Cache<String, Long> newestTokens =
            Caffeine.newBuilder()
                    .executor(Runnable::run)
                    .maximumSize(LockVersionTimes.MAX_LOCKS)
                    .build();

    /**
     * @param keys the strong keys that store the locks
     */
    public FencingTokenValidator(StrongKeys keys) {
        this.keys = keys;
    }

    /**
     * Checks a fencing token before a request uses it, and calls exactly one of the listeners.
     *
     * @param onValid called if the lock has issued the token
     * @param onNotIssued otherwise receives the lock's newest token, or 0 if it has no record
     * @param onFailure called if the lock cannot be read
     */
    public void check(
            FencingToken fencingToken,
            long timeoutNanos,
            Runnable onValid,
            LongConsumer onNotIssued,
            Consumer<Failure> onFailure) {
        findNewestToken(
                fencingToken,
                timeoutNanos,
                token -> {
                    if (token > 0 && token >= fencingToken.token()) {
                        onValid.run();
                    } else {
                        onNotIssued.accept(token);
                    }
                },
                onFailure);
    }

    /**
     * Finds the lock's newest token, or 0 if it has no record. Uses the cached token instead if
     * that is at least the given one.
     */
    private void findNewestToken(
            FencingToken fencingToken,
            long timeoutNanos,
            LongConsumer onToken,
            Consumer<Failure> onFailure) {
        Long cachedToken = newestTokens.getIfPresent(fencingToken.lock());
        if (cachedToken != null && cachedToken >= fencingToken.token()) {
            onToken.accept(cachedToken);
            return;
        }
        StrongRequest read =
                new StrongRequest(
                        new LockName(fencingToken.lock()).key(),
                        StrongRequest.Read.READ,
                        null,
                        timeoutNanos);
        keys.execute(
                read,
                outcome -> {
                    try {
                        if (outcome instanceof StrongOutcome.Found lock) {
                            long token = LockState.decode(lock.content()).token();
                            newestTokens.put(fencingToken.lock(), token);
                            onToken.accept(token);
                        } else if (outcome instanceof Failure failure) {
                            onFailure.accept(failure);
                        } else {
                            onToken.accept(0);
                        }
                    } catch (MalformedException e) {
                        onFailure.accept(LockState.decodingFailure(e));
                    }
                });
    }
}
