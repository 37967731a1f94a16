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
        record Answer(LockOutcome outcome) implements Step {}
    }

    /**
     * The next step.
     *
     * @param state null where nobody has ever taken the lock
     * @param hasRunOut whether the holder's time is over by all clocks
     */
    Step next(@Nullable LockState state, boolean hasRunOut) {
        return switch (request) {
            case LockRequest.Take take -> take(take, state, hasRunOut);
            case LockRequest.Show _ ->
                    new Step.Answer(
                            state != null && state.isHeld() && !hasRunOut
                                    ? new LockOutcome.Holder(
                                            state.owner(), state.token(), state.ttl())
                                    : LockOutcome.Free.FREE);
            case LockRequest.Renew renew -> ofHolder(renew.token(), true, state);
            case LockRequest.Release release -> ofHolder(release.token(), false, state);
        };
    }

    private Step take(LockRequest.Take take, @Nullable LockState state, boolean hasRunOut) {
        if (state != null && state.attempt() == id) {
            return new Step.Answer(new LockOutcome.Held(state.token(), state.ttl()));
        }
        if (state != null && state.isHeld() && !hasRunOut) {
            return new Step.Answer(new LockOutcome.Locked(state.owner()));
        }
        long token = state == null ? 1 : state.token() + 1;
        return new Step.Write(new LockState(token, true, take.owner(), take.ttl(), id));
    }

    /**
     * Time does not matter here: a lock that has run out is its holder's until another takes it.
     */
    private Step ofHolder(long token, boolean keeps, @Nullable LockState state) {
        if (state == null || token > state.token()) {
            long newest = state == null ? 0 : state.token();
            return new Step.Answer(new LockOutcome.UnknownToken(token, newest));
        }
        boolean isNewest = token == state.token();
        if (!state.isHeld()) {
            return new Step.Answer(
                    isNewest && !keeps ? LockOutcome.Released.RELEASED : LockOutcome.Lost.LOST);
        }
        if (!isNewest) {
            return new Step.Answer(new LockOutcome.Locked(state.owner()));
        }
        return state.attempt() == id
                ? new Step.Answer(new LockOutcome.Held(token, state.ttl()))
                : new Step.Write(state.by(id, keeps));
    }
}
