package coterie.simulator.consensus;

import coterie.consensus.member.DurableState;
import coterie.consensus.member.Voter;
import coterie.consensus.member.VoterContext;
import coterie.consensus.paxos.Paxos;
import coterie.simulator.consensus.raft.Raft;
import coterie.simulator.consensus.zab.Zab;
import java.util.Locale;

/** The consensus protocols that can implement the metadata log. */
public enum LogProtocol implements Voter.Protocol {
    PAXOS,
    RAFT,
    ZAB;

    @Override
    public Voter open(VoterContext context, DurableState storedState) {
        return switch (this) {
            case PAXOS -> new Paxos(context, storedState);
            case RAFT -> new Raft(context, storedState);
            case ZAB -> new Zab(context, storedState);
        };
    }

    /** The name used on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
