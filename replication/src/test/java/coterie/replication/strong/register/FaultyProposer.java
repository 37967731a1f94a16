package coterie.replication.strong.register;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A proposer with a mistake built in, or none. */
final class FaultyProposer extends Proposer {

    private final Port port;
    private final @Nullable RegisterFault fault;

    FaultyProposer(Port port, @Nullable RegisterFault fault) {
        super(port);
        this.port = port;
        this.fault = fault;
    }

    /** Few enough that a schedule of some requests has several rounds. */
    @Override
    int maxInRound() {
        return 2;
    }

    @Override
    boolean isChosen(Ballot latest) {
        return fault == RegisterFault.FAIL_AT_ONCE
                || fault == RegisterFault.OWN_ID_UNSETTLED
                || super.isChosen(latest);
    }

    @Override
    boolean mayAnswer(BatchResult judged, List<Proposal> proposals) {
        if (fault == RegisterFault.FAIL_AFTER_ACCEPT) {
            return !judged.isChange();
        }
        if (fault == RegisterFault.OWN_ID_UNSETTLED) {
            return !judged.isChange()
                    && proposals.stream().anyMatch(proposal -> proposal.sentIn() != null);
        }
        return super.mayAnswer(judged, proposals);
    }

    @Override
    void continueFrom(RegisterState state) {
        if (fault == RegisterFault.FAIL_FROM_CACHE) {
            concludeFrom(state);
        } else {
            super.continueFrom(state);
        }
    }

    /** As on a node, a round in progress begins again, and an idle proposer learns nothing. */
    void ringChanged() {
        beginAgain();
        if (fault == RegisterFault.SKIP_PHASE_1 && chosen != null) {
            chosen = new Chosen(port.nextBallot(), chosen.state());
        }
    }
}
