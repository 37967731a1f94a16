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
    public Voter open(VoterContext seat, DurableState found) {
        return switch (this) {
            case PAXOS -> new Paxos(seat, found);
            case RAFT -> new Raft(seat, found);
            case ZAB -> new Zab(seat, found);
        };
    }

    /** As commands have it. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
