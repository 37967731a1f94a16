package coterie.replication.strong.register;

import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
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
    private final List<Proposal> effects = new ArrayList<>();
    private RegisterState state;
    private boolean isRewrite;
    private boolean showsOutline;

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
        BatchResult judgement = new BatchResult(before, ballot, clusterMillis);
        proposals.forEach(proposal -> judgement.outcomes.add(judgement.judge(proposal)));
        return judgement;
    }

    /**
     * Deletes the value if it has expired, and returns false if that is unknown. Merely hiding it
     * would let a node whose time is behind show it again. An intent's condition was checked
     * against the value, so expiry waits for the intent.
     */
    private boolean applyExpiry() {
        if (state.expiresAtMillis() == Value.NEVER || state.intent() != null) {
            return true;
        }
        long nowMillis = clusterMillis.getAsLong();
        state = state.expiresAtMillis() <= nowMillis ? state.expired() : state;
        return nowMillis != Value.NO_TIME;
    }

    private RegisterResult judge(Proposal proposal) {
        RegisterOperation wish = proposal.wish();
        // A transaction with a lower token may still commit, so a higher one waits for it.
        boolean waits = state.intent() != null && !state.touched(wish.fence()).equals(state);
        if (waits && proposal.sentIn() == null) {
            return new RegisterResult.Found(state.outline());
        }
        state = waits ? state : state.touched(wish.fence());
        RegisterResult earlier =
                wish instanceof RegisterOperation.Write write
                        ? earlier(write, proposal.sentIn())
                        : null;
        if (earlier != null) {
            return earlier;
        }
        FencingToken guard = state.against(wish.fence());
        if (guard != null) {
            return new RegisterResult.Fenced(guard);
        }
        if (!applyExpiry()
                && !(wish instanceof RegisterOperation.Rewrite
                        || wish instanceof RegisterOperation.Resolve)) {
            return RegisterResult.NoTime.NO_TIME;
        }
        return switch (wish) {
            case RegisterOperation.Read _ -> {
                showsOutline |= state.lacksValue();
                yield new RegisterResult.Found(state);
            }
            case RegisterOperation.Write write ->
                    state.intent() == null
                            ? apply(proposal, write)
                            : new RegisterResult.Found(state.outline());
            case RegisterOperation.Intend intend -> apply(proposal, intend);
            case RegisterOperation.Resolve(Version attempt, boolean isCommitted) -> {
                state = state.isHeldBy(attempt) ? state.resolved(isCommitted) : state;
                yield new RegisterResult.Written(null);
            }
            case RegisterOperation.Rewrite rewrite -> {
                isRewrite = true;
                state = state.with(rewrite.receipts().apply(state.receipts()));
                yield new RegisterResult.Written(null);
            }
        };
    }

    /**
     * Null where the write has surely not taken effect. One that was sent before, and is not among
     * those that the register remembers, has not only if the register remembers all writes since.
     */
    private @Nullable RegisterResult earlier(
            RegisterOperation.Write write, @Nullable Ballot sentIn) {
        if (state.memory().has(write.version())) {
            return new RegisterResult.Written(write.version());
        }
        if (sentIn != null && !sentIn.isAbove(state.memory().forgotten())) {
            return RegisterResult.Unknown.UNKNOWN;
        }
        RegisterOperation.Once once = write.once();
        return once == null ? null : byReceipts(once);
    }

    private @Nullable RegisterResult byReceipts(RegisterOperation.Once once) {
        RegisterResult first = state.receipts().answerTo(once.id());
        if (first != null) {
            return first;
        }
        // The receipts of this round are not shown, since more of its ballot may follow.
        Receipts seen = before.receipts();
        boolean mayBeArchived = state.receipts().archived().isAbove(once.checked());
        boolean areMany = once.checked().equals(Ballot.NONE) ? seen.areDue() : seen.areFull();
        return mayBeArchived || areMany ? new RegisterResult.AskArchive(seen) : null;
    }

    private RegisterResult apply(Proposal proposal, RegisterOperation.Write write) {
        boolean holds = write.condition().holds(state);
        Version named = state.isPresent() ? state.version() : null;
        if (holds && (write.value() instanceof Content || state.isPresent())) {
            named = write.version();
            effects.add(proposal);
            state = state.written(named, write.value(), ballot);
        }
        RegisterOperation.Once once = write.once();
        if (once != null) {
            state =
                    state.with(
                            state.receipts()
                                    .plus(new Receipts.Receipt(once.id(), ballot, holds, named)));
        }
        return holds
                ? new RegisterResult.Written(named)
                : new RegisterResult.ConditionFailed(named);
    }

    /**
     * An intent that was sent before and is gone again was void, so it does no harm a second time.
     */
    private RegisterResult apply(Proposal proposal, RegisterOperation.Intend intend) {
        Version attempt = intend.intent().attempt();
        if (state.intent() != null) {
            return state.isHeldBy(attempt)
                    ? new RegisterResult.Written(attempt)
                    : new RegisterResult.Found(state.outline());
        }
        if (!intend.condition().holds(state)) {
            return new RegisterResult.ConditionFailed(state.isPresent() ? state.version() : null);
        }
        effects.add(proposal);
        state = state.heldBy(intend.intent());
        return new RegisterResult.Written(attempt);
    }

    /** The state that they leave. */
    RegisterState after() {
        return state;
    }

    /** Whether that has to be voted for. */
    boolean isChange() {
        return isRewrite || !effects.isEmpty() || !state.equals(before);
    }

    /** What each is to be told, once that state is chosen. */
    List<RegisterResult> outcomes() {
        return outcomes;
    }

    /** Those whose writes are in it, and were not in the state before. */
    List<Proposal> effects() {
        return effects;
    }

    /** Whether they began from an outline, and need the value that it leaves out. */
    boolean lacksValue() {
        return showsOutline || state.lacksValue();
    }

    /** Whether all of it can be told of a state that is chosen, without another one. */
    boolean changesNothing(List<Proposal> proposals) {
        return !isChange() && proposals.stream().allMatch(proposal -> proposal.sentIn() == null);
    }
}
