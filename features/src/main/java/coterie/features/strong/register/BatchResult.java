package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.Count;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.Increment;
import coterie.cluster.register.Intent;
import coterie.cluster.register.Receipts;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The result of applying a batch of proposals to a register's state, in order.
 *
 * <p>A fencing token is recorded before any other check, even by a read or by a write whose
 * condition fails. A client that has learned the key's value can thus rely on no lower token
 * changing it. Recording a token twice, or for a client that has given up, is harmless.
 */
final class BatchResult {

    private final RegisterState before;
    private final Ballot ballot;
    private final LongSupplier clusterMillis;
    private final List<RegisterResult> outcomes = new ArrayList<>();
    private final List<Proposal> appliedWrites = new ArrayList<>();
    private RegisterState state;
    private boolean isRewrite;
    private boolean needsOmittedValue;

    private BatchResult(RegisterState before, Ballot ballot, LongSupplier clusterMillis) {
        this.clusterMillis = clusterMillis;
        this.before = before;
        this.state = before;
        this.ballot = ballot;
    }

    static BatchResult of(
            List<Proposal> proposals,
            RegisterState before,
            Ballot ballot,
            LongSupplier clusterMillis) {
        BatchResult result = new BatchResult(before, ballot, clusterMillis);
        proposals.forEach(proposal -> result.outcomes.add(result.evaluate(proposal)));
        return result;
    }

    /**
     * Deletes the value if it has expired. Returns false if that cannot be decided for lack of
     * cluster time. Merely hiding the value would let a node with a slow clock return it again. A
     * value with an intent does not expire yet, because the intent's condition was checked against
     * it.
     */
    private boolean applyExpiry() {
        if (state.expiresAtMillis() == Value.NEVER || state.intent() != null) {
            return true;
        }
        long nowMillis = clusterMillis.getAsLong();
        state = state.expiresAtMillis() <= nowMillis ? state.afterExpiry() : state;
        return nowMillis != Value.NO_TIME;
    }

    private RegisterResult evaluate(Proposal proposal) {
        RegisterOperation operation = proposal.operation();
        // A transaction with a lower fencing token may still commit, so a request with a higher
        // token waits for it.
        boolean mustWait =
                state.intent() != null
                        && !state.withFencingToken(operation.fencingToken()).equals(state);
        if (mustWait && proposal.firstSentBallot() == null) {
            return new RegisterResult.Found(state.withoutValues());
        }
        state = mustWait ? state : state.withFencingToken(operation.fencingToken());
        RegisterResult earlierResult =
                operation instanceof RegisterOperation.Write write
                        ? findEarlierResult(proposal, write)
                        : null;
        if (earlierResult != null) {
            return earlierResult;
        }
        FencingToken conflictingToken = state.conflictingToken(operation.fencingToken());
        if (conflictingToken != null) {
            return new RegisterResult.Fenced(conflictingToken);
        }
        if (!applyExpiry()
                && !(operation instanceof RegisterOperation.Rewrite
                        || operation instanceof RegisterOperation.Resolve)) {
            return RegisterResult.NoClusterTime.NO_CLUSTER_TIME;
        }
        needsOmittedValue |= operation.isIncrement() && state.lacksValue();
        return switch (operation) {
            case RegisterOperation.Read _ -> {
                needsOmittedValue |= state.lacksValue();
                yield new RegisterResult.Found(state);
            }
            case RegisterOperation.Write write ->
                    state.intent() == null
                            ? apply(proposal, write)
                            : new RegisterResult.Found(state.withoutValues());
            case RegisterOperation.PlaceIntent placeIntent -> apply(proposal, placeIntent);
            case RegisterOperation.Resolve(Version attempt, boolean isCommitted) -> {
                state = state.isHeldBy(attempt) ? state.withIntentResolved(isCommitted) : state;
                yield new RegisterResult.Written(null);
            }
            case RegisterOperation.Rewrite rewrite -> {
                isRewrite = true;
                state = state.withReceipts(rewrite.receiptsUpdate().apply(state.receipts()));
                yield new RegisterResult.Written(null);
            }
        };
    }

    /**
     * Returns null if the write has certainly not taken effect. If it was sent before and is not
     * among the recent writes, that is certain only if no write since then has been evicted from
     * them.
     */
    private @Nullable RegisterResult findEarlierResult(
            Proposal proposal, RegisterOperation.Write write) {
        Ballot writtenIn = state.recentWrites().ballotOf(write.version());
        if (writtenIn != null) {
            return new RegisterResult.Written(write.version(), proposal.countIn(writtenIn));
        }
        Ballot firstSentBallot = proposal.firstSentBallot();
        if (firstSentBallot != null
                && !firstSentBallot.isAbove(state.recentWrites().evictedUpTo())) {
            return RegisterResult.Unknown.UNKNOWN;
        }
        RegisterOperation.Idempotency idempotency = write.idempotency();
        return idempotency == null ? null : checkReceipts(idempotency);
    }

    private @Nullable RegisterResult checkReceipts(RegisterOperation.Idempotency idempotency) {
        RegisterResult earlierResult = state.receipts().resultOf(idempotency.id());
        if (earlierResult != null) {
            return earlierResult;
        }
        // Excludes the receipts of this round,
        // because more receipts with the same ballot may follow.
        Receipts receipts = before.receipts();
        boolean mayBeArchived =
                state.receipts().archivedUpTo().isAbove(idempotency.receiptsCheckedUpTo());
        boolean needsArchiving =
                idempotency.receiptsCheckedUpTo().equals(Ballot.NONE)
                        ? receipts.shouldArchive()
                        : receipts.isFull();
        return mayBeArchived || needsArchiving ? new RegisterResult.CheckArchive(receipts) : null;
    }

    private RegisterResult apply(Proposal proposal, RegisterOperation.Write write) {
        RegisterResult result = write(proposal, write);
        RegisterOperation.Idempotency idempotency = write.idempotency();
        if (idempotency != null) {
            Receipts.Receipt receipt = new Receipts.Receipt(idempotency.id(), ballot, result);
            state = state.withReceipts(state.receipts().plus(receipt));
        }
        return result;
    }

    private RegisterResult write(Proposal proposal, RegisterOperation.Write write) {
        if (!write.condition().isMetBy(state)) {
            return conditionFailed();
        }
        Value value = write.modification().apply(write.value(), state.content());
        if (value == null) {
            return notIncremented();
        }
        if (!(value instanceof Content || state.isPresent())) {
            return new RegisterResult.Written(null);
        }
        appliedWrites.add(proposal);
        state = state.withWrite(write.version(), value, ballot);
        Count count = write.isIncrement() ? Count.of(value) : null;
        if (count != null) {
            proposal.recordCount(ballot, count);
        }
        return new RegisterResult.Written(write.version(), count);
    }

    private RegisterResult conditionFailed() {
        return new RegisterResult.ConditionFailed(state.isPresent() ? state.version() : null);
    }

    private RegisterResult notIncremented() {
        return new RegisterResult.NotIncremented(
                state.isPresent() ? Count.of(state.content()) : Count.MISSING);
    }

    /**
     * If the intent was placed before and has since been removed, it is invalid, so placing it
     * again is harmless.
     */
    private RegisterResult apply(Proposal proposal, RegisterOperation.PlaceIntent placeIntent) {
        Intent intent = state.intent();
        Increment increment = placeIntent.increment();
        if (intent == null) {
            if (!placeIntent.condition().isMetBy(state)) {
                return conditionFailed();
            }
            intent = placeIntent.intent();
            if (increment != null) {
                Value sum =
                        increment.apply(Objects.requireNonNull(intent.newValue()), state.content());
                if (sum == null) {
                    return notIncremented();
                }
                intent = intent.withValue(sum);
            }
            appliedWrites.add(proposal);
            state = state.withIntent(intent);
        } else if (!state.isHeldBy(placeIntent.intent().attempt())) {
            return new RegisterResult.Found(state.withoutValues());
        }
        return new RegisterResult.Written(
                intent.attempt(), increment == null ? null : Count.of(intent.newValue()));
    }

    RegisterState newState() {
        return state;
    }

    /** Whether the new state needs a vote. */
    boolean needsVote() {
        return isRewrite || !appliedWrites.isEmpty() || !state.equals(before);
    }

    /** The result of each proposal, valid once the new state is chosen. */
    List<RegisterResult> outcomes() {
        return outcomes;
    }

    /** The proposals whose writes or intents this batch has added to the state. */
    List<Proposal> appliedWrites() {
        return appliedWrites;
    }

    /** Whether the batch started from a state without values, and needs those values. */
    boolean lacksValue() {
        return needsOmittedValue || state.lacksValue();
    }

    /**
     * Whether the results can be returned without a vote, provided that the initial state is
     * chosen.
     */
    boolean changesNothing(List<Proposal> proposals) {
        return !needsVote()
                && proposals.stream().allMatch(proposal -> proposal.firstSentBallot() == null);
    }
}
