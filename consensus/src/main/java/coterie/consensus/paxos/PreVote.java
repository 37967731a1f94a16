package coterie.consensus.paxos;

import coterie.consensus.Voters;
import coterie.consensus.member.EffectsBuilder;
import coterie.consensus.member.VoterContext;
import coterie.consensus.paxos.PaxosMessage.Prepare;
import coterie.ring.NodeId;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Asks the voters whether this node could win an election, before it raises its ballot and thereby
 * deposes the leader (Ongaro, "Consensus: Bridging Theory and Practice", 2014, §9.6).
 *
 * <p>A pre-vote is phase 1 in round 0, which binds nobody. A voter that still hears its leader does
 * not respond.
 */
final class PreVote {
    private final VoterContext context;
    private final SortedMap<NodeId, Long> supportedAtNanos = new TreeMap<>();
    private @Nullable Long sentNanos;

    PreVote(VoterContext context) {
        this.context = context;
    }

    /** Begins or continues to ask. */
    void ask(EffectsBuilder effects) {
        if (sentNanos == null
                || effects.nowNanos() - sentNanos >= context.settings().retryNanos()) {
            sentNanos = effects.nowNanos();
            effects.send(
                    context.log().voters().without(context.self()).nodes(),
                    new Prepare(
                            context.generation(),
                            context.log().nextSlot(),
                            new Ballot(0, context.self())));
        }
    }

    void onResponse(NodeId voter, long nowNanos) {
        if (sentNanos != null) {
            supportedAtNanos.put(voter, nowNanos);
        }
    }

    /** Old responses do not count, because those voters may have found a leader since. */
    boolean isWon(long nowNanos) {
        Voters voters = context.log().voters();
        supportedAtNanos.keySet().retainAll(voters.nodes());
        supportedAtNanos
                .values()
                .removeIf(nanos -> nowNanos - nanos >= context.settings().electionTimeoutNanos());
        return 1 + supportedAtNanos.size() >= voters.majority();
    }

    void end() {
        sentNanos = null;
        supportedAtNanos.clear();
    }
}
