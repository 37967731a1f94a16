package coterie.features.strong.lock;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides a lock request's next step from the lock's current state. It uses no clock and does no
 * I/O.
 *
 * <p>A lock without a record may have had one, so its first token must exceed those of all removed
 * locks. That bound is read only after a placeholder is stored, and the token is written only if
 * the placeholder is unchanged. Otherwise, the lock could be acquired and removed again between the
 * read and a delayed write, which would then repeat a token.
 *
 * @param id lets the request recognise its own write across retries
 * @param fencingFloor a new fencing token must exceed this
 */
record LockAttempt(LockRequest request, long id, LongSupplier fencingFloor) {

    /** The next action of a lock request. */
    sealed interface Step {

        /** Write this state to the key, provided that the key is unchanged. */
        record Write(LockState next) implements Step {}

        /** Read the highest token of all removed locks, and decide again. */
        enum ReadRemovedToken implements Step {
            READ
        }

        /** Complete the request with this outcome, unless it can wait for the lock. */
        record Respond(LockOutcome outcome) implements Step {}
    }

    /**
     * @param state null if the lock has no record
     * @param isExpired whether the holder's TTL has passed, even allowing for clock drift
     * @param removedToken the highest token of all removed locks, if it was read after the state
     */
    Step nextStep(@Nullable LockState state, boolean isExpired, @Nullable Long removedToken) {
        return state == null || state.equals(LockState.PLACEHOLDER)
                ? nextStepWithoutToken(state != null, removedToken)
                : nextStep(state, isExpired);
    }

    private Step nextStepWithoutToken(boolean hasPlaceholder, @Nullable Long removedToken) {
        return switch (request) {
            case LockRequest.Inspect _ -> new Step.Respond(LockOutcome.Free.FREE);
            case LockRequest.Acquire _ when !hasPlaceholder ->
                    new Step.Write(LockState.PLACEHOLDER);
            case LockRequest.Acquire acquire ->
                    removedToken == null
                            ? Step.ReadRemovedToken.READ
                            : grant(acquire, removedToken);
            case LockRequest.Renew renew -> reject(renew.token(), removedToken);
            case LockRequest.Release release -> reject(release.token(), removedToken);
        };
    }

    private static Step reject(long token, @Nullable Long removedToken) {
        if (removedToken == null) {
            return Step.ReadRemovedToken.READ;
        }
        return new Step.Respond(
                token <= removedToken
                        ? LockOutcome.Lost.LOST
                        : new LockOutcome.UnknownToken(token, 0));
    }

    private Step nextStep(LockState state, boolean isExpired) {
        return switch (request) {
            case LockRequest.Acquire acquire -> acquire(acquire, state, isExpired);
            case LockRequest.Inspect _ ->
                    new Step.Respond(
                            state.isHeld() && !isExpired
                                    ? new LockOutcome.Holder(
                                            state.owner(), state.token(), state.ttl())
                                    : LockOutcome.Free.FREE);
            case LockRequest.Renew renew -> renewOrRelease(renew.token(), true, state);
            case LockRequest.Release release -> renewOrRelease(release.token(), false, state);
        };
    }

    private Step acquire(LockRequest.Acquire acquire, LockState state, boolean isExpired) {
        if (state.attemptId() == id) {
            return new Step.Respond(new LockOutcome.Held(state.token(), state.ttl()));
        }
        if (state.isHeld() && !isExpired) {
            return new Step.Respond(new LockOutcome.Locked(state.owner()));
        }
        return grant(acquire, state.token());
    }

    private Step grant(LockRequest.Acquire acquire, long previousToken) {
        long token = Math.max(fencingFloor.getAsLong(), previousToken) + 1;
        return new Step.Write(new LockState(token, true, acquire.owner(), acquire.ttl(), id));
    }

    /**
     * Ignores the TTL: an expired lock still belongs to its holder until another client acquires
     * it, or its record is removed.
     */
    private Step renewOrRelease(long token, boolean isRenewal, LockState state) {
        if (token > state.token()) {
            return new Step.Respond(new LockOutcome.UnknownToken(token, state.token()));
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
