package coterie.replication.strong.lock;

import org.jspecify.annotations.Nullable;

/**
 * The rules that decide a lock request's next step from the lock's current state, without time or
 * messages.
 *
 * @param id lets the request recognise its own write across retries
 */
record LockAttempt(LockRequest request, long id) {

    /** What is to be done next. */
    sealed interface Step {

        /** Write this state to the key, provided that the key is unchanged. */
        record Write(LockState next) implements Step {}

        /** The request is over, unless it can wait for the lock. */
        record Respond(LockOutcome outcome) implements Step {}
    }

    /**
     * The next step.
     *
     * @param state null where nobody has ever taken the lock
     * @param isExpired whether the holder's time is over by all clocks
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
        long token = state == null ? 1 : state.token() + 1;
        return new Step.Write(new LockState(token, true, acquire.owner(), acquire.ttl(), id));
    }

    /**
     * Time does not matter here: a lock that has run out is its holder's until another takes it.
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
