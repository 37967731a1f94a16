package coterie.replication.strong.lock;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides a lock request's next step from the lock's current state. It uses no clock and does no
 * I/O.
 *
 * @param id lets the request recognise its own write across retries
 * @param fencingFloor a new fencing token must exceed this
 */
record LockAttempt(LockRequest request, long id, LongSupplier fencingFloor) {

    /** The next action of a lock request. */
    sealed interface Step {

        /** Write this state to the key, provided that the key is unchanged. */
        record Write(LockState next) implements Step {}

        /** Complete the request with this outcome, unless it can wait for the lock. */
        record Respond(LockOutcome outcome) implements Step {}
    }

    /**
     * @param state null if the lock was never acquired
     * @param isExpired whether the holder's TTL has passed, even allowing for clock drift
     */
    Step nextStep(@Nullable LockState state, boolean isExpired) {
        return switch (request) {
            case LockRequest.Acquire acquire -> acquire(acquire, state, isExpired);
            case LockRequest.Inspect _ ->
                    new Step.Respond(
                            state != null && state.isHeld() && !isExpired
                                    ? new LockOutcome.Holder(
                                            state.owner(), state.token(), state.ttl())
                                    : LockOutcome.Free.FREE);
            case LockRequest.Renew renew -> renewOrRelease(renew.token(), true, state);
            case LockRequest.Release release -> renewOrRelease(release.token(), false, state);
        };
    }

    private Step acquire(
            LockRequest.Acquire acquire, @Nullable LockState state, boolean isExpired) {
        if (state != null && state.attemptId() == id) {
            return new Step.Respond(new LockOutcome.Held(state.token(), state.ttl()));
        }
        if (state != null && state.isHeld() && !isExpired) {
            return new Step.Respond(new LockOutcome.Locked(state.owner()));
        }
        long token = Math.max(fencingFloor.getAsLong(), state == null ? 0 : state.token()) + 1;
        return new Step.Write(new LockState(token, true, acquire.owner(), acquire.ttl(), id));
    }

    /**
     * Ignores the TTL: an expired lock still belongs to its holder until another client acquires
     * it.
     */
    private Step renewOrRelease(long token, boolean isRenewal, @Nullable LockState state) {
        if (state == null || token > state.token()) {
            long newestToken = state == null ? 0 : state.token();
            return new Step.Respond(new LockOutcome.UnknownToken(token, newestToken));
        }
        boolean isNewest = token == state.token();
        if (!state.isHeld()) {
            return new Step.Respond(
                    isNewest && !isRenewal ? LockOutcome.Released.RELEASED : LockOutcome.Lost.LOST);
        }
        if (!isNewest) {
            return new Step.Respond(new LockOutcome.Locked(state.owner()));
        }
        return state.attemptId() == id
                ? new Step.Respond(new LockOutcome.Held(token, state.ttl()))
                : new Step.Write(state.updatedBy(id, isRenewal));
    }
}
