package coterie.replication.api;

import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.FencingToken;
import coterie.replication.strong.register.Intent;
import coterie.replication.strong.register.RegisterOperation;
import coterie.replication.strong.register.RegisterResult;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.Version;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.storage.version.Value;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A request for a strong key. Strong keys have a key space separate from that of {@link GetRequest}
 * and {@link PutRequest}.
 *
 * @param fencingToken the request's fencing token, or null. Fencing is optional: a request without
 *     a token passes, whichever tokens the key has seen
 * @param timeoutNanos the timeout, counted from when the node accepts the request
 * @param trace records the request's steps, or null
 */
public record StrongRequest(
        Key key,
        Action action,
        @Nullable FencingToken fencingToken,
        long timeoutNanos,
        @Nullable RequestTrace trace) {

    /** The most bytes of a value whatever the settings say: each promise rewrites and sends it. */
    public static final int MAX_VALUE_BYTES = 4 << 20;

    /** One that is not traced. */
    public StrongRequest(
            Key key, Action action, @Nullable FencingToken fencingToken, long timeoutNanos) {
        this(key, action, fencingToken, timeoutNanos, null);
    }

    /** Clients send a {@link Read} or a {@link Change}. The others are steps of transactions. */
    public sealed interface Action {}

    /** Reads the key's value. */
    public enum Read implements Action {
        READ
    }

    /**
     * Places an intent on the key, if the condition holds.
     *
     * @param mayWait whether it may wait for the key's holder without risking a deadlock
     */
    public record PlaceIntent(Intent intent, Condition condition, boolean mayWait)
            implements Action {

        /** One that does not wait. */
        public PlaceIntent(Intent intent, Condition condition) {
            this(intent, condition, false);
        }
    }

    /** Removes this attempt's intent, if it is still there, and applies or discards its value. */
    public record ResolveIntent(Version attempt, boolean isCommitted) implements Action {}

    /** Reads the whole register. The response is {@link StrongOutcome.Unresolved}. */
    public enum Inspect implements Action {
        INSPECT
    }

    /**
     * A conditional write or delete.
     *
     * @param condition must hold, or nothing is changed
     * @param value the new content, or a tombstone to delete the key
     * @param requestId makes the change idempotent, or null
     * @param expiryAsSent the expiry as the client wrote it, or empty. A retry is compared by this,
     *     because a time to live gives each attempt another expiry time
     */
    public record Change(
            Condition condition, Value value, @Nullable String requestId, String expiryAsSent)
            implements Action {
        public Change {
            expiryAsSent = value.hasExpiry() ? expiryAsSent : "";
        }

        /** One whose client named no expiry. */
        public Change(Condition condition, Value value, @Nullable String requestId) {
            this(condition, value, requestId, "");
        }

        /** One without a request id. */
        public Change(Condition condition, Value value) {
            this(condition, value, null);
        }
    }

    /** Whether it does no harm to carry it out twice. */
    public boolean isIdempotent() {
        return switch (action) {
            case Read _, Inspect _, ResolveIntent _ -> true;
            case Change change -> change.requestId() != null;
            // A late copy could come after the commit, and undo what was written since.
            case PlaceIntent _ -> false;
        };
    }

    /** Whether it leaves the key's value and intent as they are. */
    public boolean isRead() {
        return action instanceof Read || action instanceof Inspect;
    }

    /** The same, with so much time left. */
    public StrongRequest withTimeout(long nanos) {
        return new StrongRequest(key, action, fencingToken, nanos, trace);
    }

    /** What the register is asked for, without the request id. */
    public RegisterOperation toOperation(Supplier<Version> versions) {
        return switch (action) {
            case Read _, Inspect _ -> new RegisterOperation.Read(fencingToken);
            case Change change ->
                    new RegisterOperation.Write(
                            versions.get(), change.condition(), change.value(), fencingToken);
            case PlaceIntent placeIntent ->
                    new RegisterOperation.PlaceIntent(
                            placeIntent.intent(), placeIntent.condition(), fencingToken);
            case ResolveIntent resolve ->
                    new RegisterOperation.Resolve(resolve.attempt(), resolve.isCommitted());
        };
    }

    /**
     * What the sender is told of the wish's outcome.
     *
     * @param quorumFailure says which replicas were missing
     */
    public StrongOutcome toOutcome(
            RegisterResult result, Epoch epoch, Function<Failure.Outcome, Failure> quorumFailure) {
        return switch (result) {
            case RegisterResult.Found(RegisterState state) ->
                    action instanceof Read && state.intent() == null
                            ? StrongOutcome.of(state)
                            : new StrongOutcome.Unresolved(state, epoch);
            case RegisterResult.Written written -> new StrongOutcome.Changed(written.version());
            case RegisterResult.ConditionFailed failed ->
                    new StrongOutcome.ConditionFailed(failed.currentVersion());
            case RegisterResult.Fenced fenced -> new StrongOutcome.Fenced(fenced.recordedToken());
            case RegisterResult.IdInUse _ -> StrongOutcome.IdInUse.ID_IN_USE;
            case RegisterResult.NoClusterTime _ -> Failure.NotReady.NO_CLUSTER_TIME;
            case RegisterResult.Unknown _ -> quorumFailure.apply(Failure.Outcome.UNKNOWN);
            case RegisterResult.NotDone _, RegisterResult.CheckArchive _ ->
                    quorumFailure.apply(Failure.Outcome.NOTHING_DONE);
        };
    }
}
