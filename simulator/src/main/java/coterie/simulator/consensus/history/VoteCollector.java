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
    private final SortedSet<NodeId> missing;
    private long askedNanos;

    public VoteCollector(Voters voters, LogMessage request, EffectsBuilder turn) {
        this.voters = voters;
        this.request = request;
        this.missing = new TreeSet<>(voters.nodes());
        askedNanos = turn.nowNanos();
        turn.send(missing, request);
    }

    public LogMessage request() {
        return request;
    }

    public void askAgainAfter(long nanos, EffectsBuilder turn) {
        if (turn.nowNanos() - askedNanos >= nanos) {
            askedNanos = turn.nowNanos();
            turn.send(missing, request);
        }
    }

    /** Counts a consent, and returns whether a majority has given it. */
    public boolean isWonBy(NodeId voter, DiskIdentity signature) {
        if (signature.counts(voter, voters)) {
            missing.remove(voter);
        }
        return voters.size() - missing.size() >= voters.majority();
    }
}
