package coterie.features.strong.lock;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Version;
import coterie.ring.Key;
import coterie.storage.binary.MalformedException;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Deletes the records of released and abandoned locks. Used on one thread.
 *
 * <p>It first raises the token in {@link LockName#REMOVED_LOCKS} to the lock's own, and then
 * deletes the lock if it is unchanged. The lock's next token therefore exceeds all its earlier
 * ones.
 */
public final class LockRemover {
    /** A lock that is unchanged for this long has expired, whatever its TTL. */
    private static final long IDLE_NANOS = 2 * LockRequest.Acquire.MAX_TTL.toNanos();

    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Keeps a sweep from waiting for one timeout after another while replicas are down. */
    private static final long PAUSE_AFTER_FAILURE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LongSupplier nanos;
    private final BiConsumer<StrongRequest, Consumer<StrongOutcome>> sender;
    private final VersionAges ages = new VersionAges(IDLE_NANOS);
    private long pausedUntilNanos;

    /** A lower bound of the stored token, which saves reading it for most locks. */
    private long removedToken;

    /**
     * @param nanos a monotonic clock
     * @param sender executes a request for any strong key
     */
    public LockRemover(
            LongSupplier nanos, BiConsumer<StrongRequest, Consumer<StrongOutcome>> sender) {
        this.nanos = nanos;
        this.sender = sender;
        this.pausedUntilNanos = nanos.getAsLong();
    }

    /**
     * Notes a value that a replica has stored, and returns whether it is a lock to remove now. That
     * takes an earlier call with the same version, or with a later one of its proposer.
     */
    public boolean isDue(Key key, Version version) {
        return LockName.isLock(key)
                && !key.equals(LockName.REMOVED_LOCKS)
                && ages.observeAndCheck(version, nanos.getAsLong())
                && nanos.getAsLong() - pausedUntilNanos >= 0;
    }

    /** Deletes a lock that {@link #isDue}. Runs {@code onDone} whether or not that succeeds. */
    public void remove(Key key, Version version, Content content, Runnable onDone) {
        long token;
        try {
            token = LockState.decode(content).token();
        } catch (MalformedException _) {
            onDone.run();
            return;
        }
        new Removal(key, version, token, onDone).advance();
    }

    private final class Removal {
        private final Key key;
        private final Version version;
        private final long token;
        private final Runnable onDone;

        Removal(Key key, Version version, long token, Runnable onDone) {
            this.key = key;
            this.version = version;
            this.token = token;
            this.onDone = onDone;
        }

        void advance() {
            if (token > removedToken) {
                send(LockName.REMOVED_LOCKS, StrongRequest.Read.READ, this::onRemovedTokenRead);
            } else {
                send(
                        key,
                        new StrongRequest.Change(
                                new Condition.Unchanged(version), Tombstone.TOMBSTONE),
                        _ -> onDone.run());
            }
        }

        private void onRemovedTokenRead(StrongOutcome outcome) {
            Condition unchanged = Condition.Absent.ABSENT;
            if (outcome instanceof StrongOutcome.Found found) {
                unchanged = new Condition.Unchanged(found.version());
                try {
                    removedToken =
                            Math.max(removedToken, LockState.decode(found.content()).token());
                } catch (MalformedException _) {
                    onDone.run();
                    return;
                }
            }
            if (token <= removedToken) {
                advance();
                return;
            }
            send(
                    LockName.REMOVED_LOCKS,
                    new StrongRequest.Change(unchanged, LockState.free(token).encode()),
                    written -> {
                        if (written instanceof StrongOutcome.Changed) {
                            removedToken = Math.max(removedToken, token);
                        }
                        advance();
                    });
        }

        private void send(Key target, StrongRequest.Action action, Consumer<StrongOutcome> next) {
            sender.accept(
                    new StrongRequest(target, action, null, TIMEOUT_NANOS),
                    outcome -> {
                        if (outcome instanceof Failure) {
                            pausedUntilNanos = nanos.getAsLong() + PAUSE_AFTER_FAILURE_NANOS;
                            onDone.run();
                        } else {
                            next.accept(outcome);
                        }
                    });
        }
    }
}
