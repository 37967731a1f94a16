package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A proposer with an optional injected {@link RegisterFault}. */
final class FaultyProposer extends Proposer {

    private final Port port;
    private final @Nullable RegisterFault fault;

    FaultyProposer(Port port, @Nullable RegisterFault fault) {
        super(port);
        this.port = port;
        this.fault = fault;
    }

    /** Small, so that even a few requests need several rounds. */
    @Override
    int maxBatchSize() {
        return 2;
    }

    @Override
    boolean isChosen(Ballot latest) {
        return fault == RegisterFault.CONDITION_FAILS_ON_UNCHOSEN_STATE
                || fault == RegisterFault.RETRY_SUCCEEDS_BEFORE_CHOSEN
                || super.isChosen(latest);
    }

    @Override
    boolean canSkipVote(BatchResult result, List<Proposal> proposals) {
        if (fault == RegisterFault.RETRY_FAILS_WITHOUT_VOTE) {
            return !result.needsVote();
        }
        if (fault == RegisterFault.RETRY_SUCCEEDS_BEFORE_CHOSEN) {
            return !result.needsVote()
                    && proposals.stream().anyMatch(proposal -> proposal.firstSentBallot() != null);
        }
        return super.canSkipVote(result, proposals);
    }

    @Override
    void applyToCachedState(RegisterState state) {
        if (fault == RegisterFault.CONDITION_FAILS_ON_CACHED_STATE) {
            applyToChosenState(state);
        } else {
            super.applyToCachedState(state);
        }
    }

    /**
     * As on a real node, a round in progress restarts, and an idle proposer keeps its outdated
     * cached ballot.
     */
    void onRingChanged() {
        restartRound();
        if (fault == RegisterFault.SKIP_PHASE_1 && chosen != null) {
            chosen = new ChosenState(port.nextBallot(), chosen.state());
        }
    }
}
