package coterie.simulator.consensus.history;

import coterie.consensus.LogMessage;
import coterie.consensus.Voters;
import coterie.consensus.member.EffectsBuilder;
import coterie.ring.NodeId;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Collects a candidate's votes. It sends a request to the voters, including the candidate, and
 * repeats it until a majority has granted it.
 */
public final class VoteCollector {
    private final Voters voters;
    private final LogMessage request;
    private final SortedSet<NodeId> pendingVoters;
    private long lastSentNanos;

    public VoteCollector(Voters voters, LogMessage request, EffectsBuilder effects) {
        this.voters = voters;
        this.request = request;
        this.pendingVoters = new TreeSet<>(voters.nodes());
        lastSentNanos = effects.nowNanos();
        effects.send(pendingVoters, request);
    }

    public LogMessage request() {
        return request;
    }

    public void resendIfDue(long retryNanos, EffectsBuilder effects) {
        if (effects.nowNanos() - lastSentNanos >= retryNanos) {
            lastSentNanos = effects.nowNanos();
            effects.send(pendingVoters, request);
        }
    }

    /** Returns whether a majority has now granted the request. */
    public boolean recordVoteAndCheckMajority(NodeId voter, DiskIdentity diskIdentity) {
        if (diskIdentity.isAdmittedVoter(voter, voters)) {
            pendingVoters.remove(voter);
        }
        return voters.size() - pendingVoters.size() >= voters.majority();
    }
}
