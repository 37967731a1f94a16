package coterie.consensus.member;

import coterie.consensus.Generation;
import coterie.consensus.ProposalId;
import coterie.ring.NodeId;
import java.util.random.RandomGenerator;

/** The identity and components of a member that its {@link Voter} uses. */
public record VoterContext(
        NodeId self,
        Generation generation,
        long incarnation,
        Log log,
        Learner learner,
        Enrolment enrolment,
        PendingProposals proposals,
        ElectionTimer electionTimer,
        LogSettings settings,
        RandomGenerator random) {
    public ProposalId newProposalId() {
        return new ProposalId(self, random.nextLong(), log.nextSlot().plus(-1));
    }
}
